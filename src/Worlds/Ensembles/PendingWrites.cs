using Reference.Checking.Fairness;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Checks that a leader commits the writes that were in progress when the faults stopped.</summary>
/// <remarks>During the check, messages arrive and disk writes finish, but nothing else happens. A new write, a timeout
/// or a returning server could end a stall, and so hide a bug.</remarks>
public static class PendingWrites
{
    /// <summary>How many time steps the leader may take. In one time step, each connection delivers one
    /// message.</summary>
    private const int Rounds = 20;

    /// <summary>Creates an ensemble of three servers, in which the simulation appoints a leader once.</summary>
    public static Recovering<ZabWorld> Start(Func<PeerSettings, Peer> rules, ImmutableArray<string> judged)
    {
        var setup = EnsembleWorlds.Oracle(rules, rounds: 1, proposals: 3, judged: judged);
        return new(ZabWorld.Start(setup), Finish, variants: 1);
    }

    private static void Finish(RecoveryRun<ZabWorld> run)
    {
        // Let time pass first, so that followers that are still catching up complete the leader's quorum.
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
