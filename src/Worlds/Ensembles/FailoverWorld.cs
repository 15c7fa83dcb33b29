using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A <see cref="Failover"/> as a world, in which runs are replayed, drawn and played. The search keeps the
/// same states in <see cref="ZabModel"/>.</summary>
internal sealed partial record FailoverWorld(
    [NotInFingerprint("the same in every state of a run")] Failover Rules, ZabWorld Ensemble, FailoverClocks Clocks)
    : IWorld<FailoverWorld>, IDiffersFromServers
{
    private const ulong CommitsAgain = 1, Elects = 2;

    public static IReadOnlyList<string> Kinds => Failover.Kinds;

    public static IReadOnlyList<string> Goals { get; } = ["a later epoch commits a write", "an election begins"];

    public Broken? Broken { get; private init; }

    public ulong Reached { get; private init; }

    public IReadOnlyList<string> Trail { get; private init; } = [];

    public bool LosesRuns => Rules.MayLoseRuns && Ensemble.Setup.Reduced;

    [NotInFingerprint("the search counts this itself")]
    private int EventsSinceTick { get; init; }

    /// <summary>Starts with server 3 as the leader of epoch 1. It also wins a tied election.</summary>
    public static FailoverWorld Start(
        Failover rules, Func<PeerSettings, Peer> peers, ImmutableArray<string> invariants, bool reduced)
    {
        var running = RunningEnsemble.Of(Failover.Servers, 0, 0, 0, 0, 0, invariants: invariants).Ensemble;
        var setup = new ZabSetup(Failover.Servers, 0, 0, 0, 0, peers)
        {
            MaxUnansweredVotes = AlarmTimes.MaxUnansweredVotesFor(alarm => Failover.TicksOf(alarm)),
            Invariants = running.Setup.Invariants,
            Reduced = reduced,
            ReplacesVotes = rules.MayLoseRuns,
        };
        return new(rules, running with { Setup = setup, Snapshots = 0 }, Failover.ClocksOf(running));
    }

    /// <summary>Carries out a move. Returns the deadline that it breaks, and the goals that it reaches.</summary>
    public static (Broken? Late, ulong Reached) Take<TFrame>(Failover rules, ref TFrame f, ref FailoverClocks c,
        Move move) where TFrame : struct, ITimedFrame
    {
        rules.Take(ref f, ref c, move);
        if (move.Kind != Failover.Tick) return (null, IsElecting(ref f) ? Elects : 0);
        if (Failover.Works(ref f, c)) return (null, f.Server(0).State?.Epoch > 1 ? CommitsAgain : 0);
        if (Liveness.FailoverEnds.Holds(new(c.Waited, rules.Deadline))) return default;
        var who = Failover.HasFaults(c) ? "no quorum has" : "not all servers have";
        return (Late(f.Setup, $"after {Words.Count(rules.Deadline, "tick")}, {who} applied a new write"), 0);
    }

    IEnumerable<string> IDiffersFromServers.Differences =>
        Unchecked.If(LosesRuns, Unchecked.StaleVotes, Unchecked.OtherHistories);

    public void Moves(List<Move> moves)
    {
        var frame = new ZabWorld.Frame(Ensemble);
        Rules.Moves(ref frame, Clocks, moves);
    }

    public FailoverWorld? After(Move move)
    {
        if (!this.ListMoves().Contains(move)) return null;
        var (frame, clocks) = (new ZabWorld.Frame(Ensemble), Clocks);
        var (late, reached) = Take(Rules, ref frame, ref clocks, move);
        var (after, events) = (frame.World(), move.Kind == Failover.Tick ? 0 : EventsSinceTick + 1);
        if (events >= TimedSearch.MaxEventsPerTick) late = Late(after.Setup, TimedSearch.TooManyEvents);
        return new(Rules, after, clocks)
        {
            Broken = after.Broken ?? late,
            Reached = Reached | reached,
            Trail = move.Kind < Failover.Tick ? after.Trail : [$"{move.Owner + 1} {TextOf(move)}"],
            EventsSinceTick = events,
        };
    }

    public ulong Fingerprint(ulong seed) => Clocks.Fingerprint(Ensemble.Fingerprint(seed));

    private static bool IsElecting<TFrame>(ref TFrame f) where TFrame : struct, ITimedFrame
    {
        for (var i = 0; i < Failover.Servers; i++)
            if (f.Server(i).State is { Phase: Phase.Election }) return true;
        return false;
    }

    private static Broken? Late(ZabSetup setup, string facts) => setup.Checks(Liveness.FailoverEnds.Rule)
        ? new(Liveness.FailoverEnds.Rule, Liveness.FailoverEnds.Claim, facts)
        : null;
}
