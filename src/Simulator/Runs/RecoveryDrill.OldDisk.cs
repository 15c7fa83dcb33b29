using Reference.Deterministic.Scheduling;

namespace Reference.Deterministic.Runs;

/// <summary>What comes back in place of a server's disk.</summary>
internal enum OldDisk { Copy, Snapshot, SnapshotWithoutTopic, Empty, FlushedPart }

/// <summary>Simulates one disk that loses data while any machines lose power. No write may be lost.</summary>
internal sealed partial class RecoveryDrill
{
    private Dictionary<ServerMachine, Backup> _withoutTopic = [];

    public static OldDisk OldDiskOf(Plan plan) => (OldDisk)(plan.Seed % Enum.GetValues<OldDisk>().Length);

    private async Task RestoreOneBrokerAsync()
    {
        var (broker, kind) = (Operator.Shuffled(run.Brokers)[0], OldDiskOf(run.Plan));
        var resting = await StopSomeAsync(broker, "takes a backup", mustStop: false);
        var backup = kind switch
        {
            OldDisk.Copy => await Backup.TakeAsync([broker], Random),
            OldDisk.Snapshot => Backup.Snapshot(broker),
            OldDisk.SnapshotWithoutTopic => _withoutTopic[broker],
            OldDisk.Empty or OldDisk.FlushedPart => null,
            _ => throw new InvalidOperationException($"{kind} is no kind of disk"),
        };
        await StartInTurnAsync(resting);
        await AgeBackupAsync();
        if (Random.Next(2) == 0) await AwaitHealthAsync();
        if (kind == OldDisk.FlushedPart) LosePower(broker);
        var stopped = await StopSomeAsync(broker, $"gives {broker.Name} the disk {kind}", mustStop: true);
        if (backup is not null) Backup.Restore(broker, backup, broker.IsInEnsemble ? backup : null);
        if (kind == OldDisk.Empty) broker.EmptyDisk();
        await StartInTurnAsync(stopped);
    }

    /// <summary>Stops none, some or all servers. Those that flush before they acknowledge may lose power.</summary>
    private async Task<ServerMachine[]> StopSomeAsync(ServerMachine broker, string what, bool mustStop)
    {
        var (quarters, isOutage) = (Random.Any(0, 2, 4, 4), Random.Next(3) > 0);
        ServerMachine[] stopped = [.. run.Servers.Where(s => Random.Next(4) < quarters || (mustStop && s == broker))];
        foreach (var server in stopped.Where(s => isOutage && (run.Plan.BrokersFlush || !s.IsBroker)))
            LosePower(server);
        await StopAsync(stopped, what);
        return stopped;
    }

    private static void LosePower(ServerMachine server)
    {
        server.Log(LogLine.OfFault, "the machine loses power");
        server.Kill(losesPower: true);
    }
}
