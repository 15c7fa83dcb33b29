using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Compares one step of a real ZAB server with the same step of the specification.</summary>
internal static class ServerComparison
{
    private static readonly Requirement
        Effects = new("ZAB", "a server takes exactly the specified actions after each input, in the specified order"),
        Data = new("ZAB-DISK", "a server's data in memory is the result of its writes and snapshots"),
        Status = new("ZAB", "a server has the specified role, links and followers"),
        Bookkeeping = new("ZAB", "a server's state has the documented form, and contains no outdated data");

    /// <summary>Compares the effects of a step, except for the explanations that only go to the server's log.</summary>
    public static Broken? OfEffects(ImmutableArray<Effect> specified, ImmutableArray<Effect> actual) =>
        Effects.SameItems(specified, actual.Select(WithoutReason));

    /// <summary>Compares the parts of a server's state that other code reads, such as the admin port.</summary>
    public static Broken? OfStatus(ServerModel model, NodeState state) =>
        Data.Check(model.Memory.Matches(state.Durable), () => $"{state.Durable} instead of {model.Memory.ToDurable()}")
        ?? Data.SameItems(model.Unfinished, state.Outstanding.Writes)
        ?? Status.Same(ServerStatus.Of(model), ServerStatus.Of(state))
        ?? Status.SameItems(model.Links, state.Connected.Select(peer => peer.Value))
        ?? Status.SameItems(FollowerStatus.AllOf(model), FollowerStatus.AllOf(state));

    /// <summary>Checks that the internal fields of a state hold what their documentation says. Leftover or unsorted
    /// data can cause bugs much later, and makes the explorer count one state as several.</summary>
    public static Broken? OfBookkeeping(ServerModel model, NodeState state) =>
        Bookkeeping.SameItems(model.Ballots, state.Ballots.Select(b => KeyValuePair.Create(b.Key.Value, b.Value)))
        ?? Bookkeeping.Check(model.WaitsForVotes == state.Settling, () => $"Settling is {state.Settling}")
        ?? Bookkeeping.Check(state.Outstanding.Abandoned >= 0, () => "the number of abandoned writes is negative")
        ?? (state.Leading is { } leading ? OfLeader(model.Term, leading) : null);

    private static Broken? OfLeader(Term term, Leading leading)
    {
        var onDisk = term.FinishedWrites.Has<EnterEpoch>() ? Math.Max(leading.Initial.Value, term.LastAppended) : 0;
        return Bookkeeping.Check(leading.Position.Value == onDisk, () => $"the leader's position is {leading.Position}")
            ?? Bookkeeping.Check(IsSorted(leading.Promises) && IsSorted(leading.Acks), () => "server ids are unsorted")
            ?? Bookkeeping.Check(!leading.Learners.Any(HasOutdatedReport), () => "the leader keeps a used ACKEPOCH");
    }

    private static bool IsSorted(ImmutableArray<NodeId> servers) =>
        servers.Length < 2 || servers.SequenceEqual(servers.OrderBy(server => server.Value));

    private static bool HasOutdatedReport(Learner follower) =>
        follower.Stage != LearnerStage.Promised && follower is not { Last.Value: 0, EpochEnds: [] };

    private static Effect WithoutReason(Effect effect) => effect switch
    {
        Disconnect e => e with { Why = "" },
        Depose e => e with { Why = "" },
        _ => effect,
    };
}
