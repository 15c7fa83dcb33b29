using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Compares one step of a real ZAB server with the same step of the specification.</summary>
internal static class ServerComparison
{
    private static readonly Requirement
        Effects = new("ZAB", "a server takes exactly the specified actions after each input, in the specified order"),
        Data = new("ZAB-DISK", "a server's data in memory is the result of its writes and snapshots"),
        Status = new("ZAB", "a server has the specified role, vote, epochs and zxids"),
        Links = new("ZAB-BEAT", "a server knows to which servers it has an open link"),
        Followers = new("ZAB", "a leader knows its followers, and what each of them has acknowledged"),
        Ignoring = new("ZAB", "an input that a server logs as ignored changes nothing"),
        Bookkeeping = new("ZAB", "a server's state has the documented form, and contains no outdated data");

    /// <summary>Compares the actions that a server took (<c>actual</c>) with the actions that the specification
    /// requires (<c>specified</c>). The wording of log messages is ignored.</summary>
    public static Broken? OfEffects(ImmutableArray<Effect> specified, ImmutableArray<Effect> actual) =>
        Effects.SameItems(specified, actual.Select(WithoutReason));

    public static Broken? OfIgnoredInput(NodeState before, Step<NodeState, Effect> step) =>
        Ignoring.Check(step.Ignored is null || (step.State == before && step.Effects.IsEmpty),
            () => $"the server reacted to the input, but logs this reason for ignoring it: {step.Ignored}");

    /// <summary>Compares a server's data, role, links and followers with the specification.</summary>
    public static Broken? OfStatus(ServerModel model, NodeState state) =>
        Data.Check(model.Memory.Matches(state.Durable), () => $"{state.Durable} instead of {model.Memory.ToDurable()}")
        ?? Data.SameItems(model.PendingWrites, state.Outstanding.Writes)
        ?? OfRole(model, state)
        ?? OfProgress(model, state)
        ?? Links.SameItems(model.Links, state.Connected.Select(peer => peer.Value))
        ?? Followers.SameItems(FollowerStatus.AllOf(model), FollowerStatus.AllOf(state));

    /// <summary>Checks the internal fields of a server's state for stale or unsorted data. Such data would make
    /// equivalent states look different, so an exhaustive search would visit each of them.</summary>
    public static Broken? OfBookkeeping(ServerModel model, NodeState state) =>
        Bookkeeping.SameItems(model.Ballots, state.Ballots.Select(b => KeyValuePair.Create(b.Key.Value, b.Value)))
        ?? Bookkeeping.Check(model.WaitsForVotes == state.Settling, () => $"Settling is {state.Settling}")
        ?? Bookkeeping.Check(state.Outstanding.Abandoned >= 0, () => "the number of abandoned writes is negative")
        ?? (state.Leading is { } leading ? OfLeader(model.Term, leading) : null);

    private static Broken? OfRole(ServerModel model, NodeState state) =>
        Same("the phase", model.Phase, state.Phase)
        ?? Same("the role", model.Standing, state.Standing)
        ?? Same("the leader", model.Term.Leader, state.Leader?.Value)
        ?? Same("the leader's epoch", model.Term.Epoch, state.Epoch)
        ?? Same("the flag IsEstablished", model.IsEstablished, state.IsEstablished)
        ?? Same("the election round", model.Round, state.Round)
        ?? Same("the vote", model.Vote, state.Vote)
        ?? Same("the flag HasVote", model.Disk.MayVote, state.HasVote);

    private static Broken? OfProgress(ServerModel model, NodeState state) =>
        Same("the accepted epoch on disk", model.Disk.AcceptedEpoch, state.SyncedAcceptedEpoch)
        ?? Same("the current epoch on disk", model.Disk.CurrentEpoch, state.SyncedCurrentEpoch)
        ?? Same("the last zxid", new Zxid(model.Log.Last), state.LastZxid)
        ?? Same("the last committed zxid", new Zxid(model.Applied), state.Committed)
        ?? Same("the last applied zxid", new Zxid(model.Applied), state.Delivered);

    private static Broken? Same<T>(string name, T specified, T actual) =>
        EqualityComparer<T>.Default.Equals(specified, actual) ? null
            : new(Status.Rule, Status.Text, $"{name} is '{actual}', but the specification expects '{specified}'");

    private static Broken? OfLeader(Term term, Leading leading)
    {
        var onDisk = term.FinishedWrites.Has<EnterEpoch>() ? Math.Max(leading.Initial.Value, term.LastAppended) : 0;
        return Bookkeeping.Check(leading.Position.Value == onDisk, () => $"Leading.Position is {leading.Position}")
            ?? Bookkeeping.Check(IsSorted(leading.Promises) && IsSorted(leading.Acks), () => "server ids are unsorted")
            ?? Bookkeeping.Check(!leading.Learners.Any(HasOutdatedReport), () => "the leader keeps an old ACKEPOCH");
    }

    private static bool IsSorted(ImmutableArray<NodeId> servers) =>
        servers.Length < 2 || servers.SequenceEqual(servers.OrderBy(server => server.Value));

    private static bool HasOutdatedReport(Learner follower) =>
        follower.Stage != LearnerStage.Promised && follower is not { Last.Value: 0, EpochEnds: [] };

    private static Effect WithoutReason(Effect effect) => effect switch
    {
        Disconnect e => e with { Why = ServerModel.AnyReason },
        Depose e => e with { Why = ServerModel.AnyReason },
        _ => effect,
    };
}
