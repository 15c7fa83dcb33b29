namespace Reference.Zab;

/// <summary>Describes one step of a server, so that invariants can check this step.</summary>
/// <param name="Node">The server that took the step.</param>
/// <param name="Before">The server's state before the step.</param>
/// <param name="Input">The input that caused the step.</param>
/// <param name="Step">The server's new state, and the effects of the step.</param>
/// <param name="Members">The ensemble's voters before any reconfig.</param>
public readonly record struct TakenStep(NodeId Node, NodeState Before, Input Input, Step<NodeState, Effect> Step,
    ImmutableSortedSet<NodeId> Members)
{
    [Obsolete("The invariants read the members from the server's history, so this has no effect.")]
    public bool AllowsChanges { get; init; }

    /// <summary>A server follows a leader only if the leader itself has reported that it leads. Reports from other
    /// servers aren't enough, because they can be about a leader that has died.</summary>
    [Rule("ZAB-INV-16")]
    public static readonly Invariant<TakenStep> FollowersHaveHeardTheirLeader = new("ZAB-INV-16",
        "a server starts to follow another only after that server has said that it leads",
        t => t.Before.Leader == t.Step.State.Leader
            || t.Step.State.Following is null
            || HasHeardItsLeader(t.Before, t.Input, t.Step.State));

    [Rule("ZAB-INV-17")]
    public static readonly Invariant<TakenStep> FollowersMissNoProposal = new("ZAB-INV-17",
        "on an unbroken connection a follower receives every proposal of its leader, in order, "
            + "and each commit names a proposal that the follower has",
        t => t.Before is not { Following: { } term } before
            || t.Input is not Received { From: var from, Message: var message }
            || from != before.Vote.Candidate
            || !before.Connected.Contains(from)
            || message switch
            {
                Propose m when term.Stage >= FollowerStage.Receiving => before.LastZxid.IsFollowedBy(m.Zxid),
                Commit m when term.Stage == FollowerStage.Serving => m.Zxid <= before.LastZxid,
                _ => true,
            });

    [Rule("ZAB-INV-18")]
    public static readonly Invariant<TakenStep> LeadersHearAQuorum = new("ZAB-INV-18",
        "an established leader steps down if it hears no quorum between two checks",
        t => t.Before is not { IsEstablished: true, Leading: { } term }
            || t.Input is not AlarmFired { Alarm: Alarm.QuorumCheck }
            || t.Step.State.Leading is null
            || (t.Before.Durable.History.Members ?? new(t.Members))
                .HasQuorum([t.Node, .. term.Learners.Where(l => l.WasHeardFrom).Select(l => l.Id)]));

    /// <summary>A follower uses a timer to detect that its leader is dead. This invariant checks that only messages
    /// from the leader reset that timer. If other events reset it too, the timer might never fire.</summary>
    [Rule("ZAB-INV-19")]
    public static readonly Invariant<TakenStep> OnlyTheLeaderRestartsTheTimeout = new("ZAB-INV-19",
        "only a message from its leader restarts a follower's timeout",
        t => !t.Step.Effects.Any(x => x is SetAlarm { Alarm: Alarm.LeaderSilent })
            || (t.Input is Received r && t.Step.State.Following is not null && r.From == t.Step.State.Vote.Candidate));

    /// <summary>The zxid of a new transaction contains the epoch of the leader that proposed the transaction.</summary>
    [Rule("ZAB-INV-20")]
    public static readonly Invariant<TakenStep> ProposalsHaveTheLeadersEpoch = new("ZAB-INV-20",
        "a leader gives each new transaction a zxid of its own epoch",
        t => t.Input is not Proposed
            || t.Step.Effects.All(x =>
                x is not Persist { Write: Append append }
                || (t.Before is { IsEstablished: true, Leading: { } term } && append.Zxid.Epoch == term.Epoch)));

    [Rule("ZAB-INV-29")]
    public static readonly Invariant<TakenStep> ObserversDecideNothing = new("ZAB-INV-29",
        "an observer leads only after a reconfig, and none of its messages commits a transaction",
        t => t.Step.State.Leading is null || ((t.Members.Contains(t.Node) || t.Before.Durable.History.Members is { })
            && (t.Input is not Received r || t.IsOrWasVoter(r.From) || t.Before.Committed == t.Step.State.Committed)));

    /// <summary>The invariants that examine not only a server's state, but also the input that the server has just
    /// handled and the actions that it took in response.</summary>
    public static readonly ImmutableArray<Invariant<TakenStep>> Invariants =
    [
        FollowersHaveHeardTheirLeader, FollowersMissNoProposal, LeadersHearAQuorum, OnlyTheLeaderRestartsTheTimeout,
        ProposalsHaveTheLeadersEpoch, ObserversDecideNothing,
    ];

    /// <summary>A voter that the last reconfig has removed may still have to finish it.</summary>
    private bool IsOrWasVoter(NodeId server) => Before.Durable.History.Members is { } changed
        ? changed.Voters.Contains(server) || changed.Former.Contains(server)
        : Members.Contains(server);

    private static bool HasHeardItsLeader(NodeState before, Input input, NodeState after)
    {
        var leader = after.Vote.Candidate;
        var ballot = input is Received { From: var from, Message: Notification m } && from == leader
            ? m
            : before.Ballots.GetValueOrDefault(leader);
        return ballot is { Standing: Standing.Leading };
    }
}
