using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A simulated ensemble whose servers already have a leader when a run begins. Skipping the first election
/// keeps the number of states small enough for the explorer.</summary>
/// <param name="Ensemble">The servers and their connections.</param>
/// <param name="TimeOuts">The number of long alarms that may still ring.</param>
/// <param name="Rings">The number of short alarms that may still ring, for example when an electing server repeats its
/// vote. The leader's heartbeats never ring, because they change nothing here.</param>
public sealed record StandingEnsemble(ZabWorld Ensemble, int TimeOuts, int Rings) : IWorld<StandingEnsemble>
{
    private static readonly int Ring = ZabWorld.Kinds.ToList().IndexOf("ring"), TimeOut = ZabWorld.Kinds.ToList()
        .IndexOf("!time out");

    /// <summary>A bit mask of the timers that a leader or follower uses: the heartbeat, the quorum check, and the
    /// timeout for a silent leader.</summary>
    private const int OfATerm = 1 << (int)Alarm.Heartbeat | 1 << (int)Alarm.QuorumCheck | 1 << (int)Alarm.LeaderSilent;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds => ZabWorld.Kinds;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals => ZabWorld.Goals;

    /// <inheritdoc/>
    public Broken? Broken => Ensemble.Broken;

    /// <inheritdoc/>
    public ulong Reached => Ensemble.Reached;

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail => Ensemble.Trail;

    /// <summary>Creates a simulated ensemble that already has a leader, and in which every server has applied one
    /// transaction. The parameters limit the number of later crashes, proposals and other events.</summary>
    public static StandingEnsemble Of(int servers, int crashes, int breaks, int proposals, int timeOuts, int rings,
        Func<PeerSettings, Peer>? rules = null, ImmutableArray<string> judged = default)
    {
        var standing = Healing.Heal(EnsembleWorlds.Zab(rules, servers, judged: judged)).World;
        var quiet = standing.Servers.Select(server => server with { Alarms = server.Alarms & OfATerm });
        standing = standing with { Servers = [.. quiet] };
        return new(standing
            with { Crashes = crashes, Breaks = breaks, Proposals = proposals, Setup = standing.Setup
                with { Proposals = standing.Setup.Proposals + proposals } }, timeOuts, rings);
    }

    /// <summary>Creates a new ensemble whose servers are about to start. No fault happens, and no alarm
    /// rings.</summary>
    public static StandingEnsemble Starting(int servers, Func<PeerSettings, Peer>? rules = null) =>
        new(EnsembleWorlds.Zab(rules, servers, crashes: 0, breaks: 0, proposals: 0, snapshots: 0), 0, 0);

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        Ensemble.Moves(moves);
        moves.RemoveAll(m => m.Kind == Ring && (Rings == 0 || m.Detail == (int)Alarm.Heartbeat)
            || m.Kind == TimeOut && TimeOuts == 0);
    }

    /// <inheritdoc/>
    public StandingEnsemble? After(Move move)
    {
        var (timeOut, ring) = (move.Kind == TimeOut ? 1 : 0, move.Kind == Ring ? 1 : 0);
        if (TimeOuts < timeOut || Rings < ring || Ensemble.After(move) is not { } after) return null;
        return new(after, TimeOuts - timeOut, Rings - ring);
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(Ensemble.Fingerprint(seed));
        f.Add(TimeOuts);
        f.Add(Rings);
        return f.Value;
    }
}
