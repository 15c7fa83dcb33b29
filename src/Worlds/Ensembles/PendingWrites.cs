using Reference.Checking.Fairness;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Checks that a leader commits the writes that were in progress when the faults stopped.</summary>
/// <remarks>During the check, messages arrive and disk writes finish, but nothing else happens. A new write, a timeout
/// or a returning server could end a stall, and so hide a bug.</remarks>
public static class PendingWrites
{
    /// <summary>The number of time steps that the followers get to catch up after the faults stop. The leader then gets
    /// the same number of time steps to commit its pending writes. In one time step, each server receives at most one
    /// message from each other server.</summary>
    private const int Rounds = 20;

    /// <summary>Creates a simulated ensemble of three servers. The servers hold no election: the simulation appoints
    /// the run's only leader.</summary>
    public static Recovering<ZabWorld> Start(Func<PeerSettings, Peer> rules, ImmutableArray<string> invariants)
    {
        var setup = EnsembleWorlds.Oracle(rules, rounds: 1, proposals: 3, invariants: invariants);
        return new(ZabWorld.Start(setup), Finish, variants: 1);
    }

    private static void Finish(RecoveryRun<ZabWorld> run)
    {
        // Let time pass first, because the leader may have a quorum only after more followers have caught up.
        run.Repeat(Rounds, () => Round(run));
        var committed = Liveness.ProposalsAreCommitted.Of<ZabWorld>(w => [.. w.Servers.Select(s => s.State)]);
        run.Await(committed, Rounds, () => Round(run), Describe);
    }

    private static void Round(RecoveryRun<ZabWorld> run)
    {
        var servers = run.World.Servers.Length;
        for (var to = 0; to < servers; to++)
        {
            for (var from = 0; from < servers; from++)
                if (from != to) run.Do(new(ZabMoves.Deliver, to, from));
            run.Do(new(ZabMoves.Persist, to, Detail: 1));
        }
    }

    private static string Describe(ZabWorld world) => string.Join("; ", world.Servers.Select((server, i) =>
        $"server {i + 1} has proposals up to {server.State?.LastZxid}, committed up to {server.State?.Committed}"));
}
