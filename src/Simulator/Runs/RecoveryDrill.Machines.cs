using Reference.Clients.Kafka;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;
using Reference.Hosting;
using Reference.Wire.Protocol;

namespace Reference.Deterministic.Runs;

/// <summary>Simulates full disks, failed log directories and clock jumps, none of which may lose data.</summary>
internal sealed partial class RecoveryDrill
{
    private const string Ballast = "ballast", Dated = "dated";
    private const long EightDaysMs = 8 * 24 * 3_600_000L;

    /// <summary>Fills the disks of some brokers. They must still be able to restart, and must recover once a large
    /// topic is deleted.</summary>
    private async Task FillDisksAsync()
    {
        await CreateTopicAsync(Ballast, partitions: 1);
        using (var cluster = access.NewKafkaClient())
        using (var producer = new Producer(cluster, new()))
            for (var bytes = 0; bytes < Disk.TotalBytes; bytes += ServerMachine.SegmentBytes / 2)
                await producer.SendAsync(
                    Ballast, null, [.. Enumerable.Repeat((byte)'x', ServerMachine.SegmentBytes / 2)]);
        await AwaitHealthAsync();

        var brokers = Operator.Shuffled(run.Brokers)[Random.Any(0, 2)..];
        foreach (var broker in brokers)
        {
            broker.Log(LogLine.OfFault, "the disk with a large topic fills up");
            broker.Disk.Fill(broker.Disk.Files.First(path => path.Contains($"{Ballast}-0/", StringComparison.Ordinal)));
        }
        // Restart the brokers, because otherwise they wouldn't notice that an idle log directory is full.
        await PauseAsync();
        await StopAsync(brokers, "restarts it");
        Start(brokers);
        foreach (var broker in brokers) await AwaitTroubleAsync(broker, "is full");
        if (brokers is [_]) await WriteAsync();
        await AskAsync(admin => admin.DeleteTopicsAsync(Ballast));
        await AwaitHealthAsync();
        foreach (var broker in brokers) broker.Disk.Enlarge();
    }

    /// <summary>
    /// Makes a broker's second log directory read-only. The replicas in its first directory must stay in the ISR.
    /// </summary>
    private async Task FailFolderAsync()
    {
        await AwaitHealthAsync();
        var broker = Operator.Shuffled(run.Brokers)[0];
        if (broker.LogDirs is not [var working, _]) return;
        broker.Log(LogLine.OfFault, "the second log folder becomes read-only");
        broker.Disk.ReadOnlyMount = broker.Disk.Mounts[1];
        await PauseAsync();
        await StopAsync([broker], "restarts it");
        Start([broker]);
        await AwaitTroubleAsync(broker, "is offline");
        await WriteAsync();
        await AskAsync(async admin =>
        {
            foreach (var topic in (await admin.MetadataAsync()).Topics)
                foreach (var partition in topic.Partitions.Where(partition => !partition.Isr.Contains(broker.Id)))
                    if (working.List("").Contains($"{topic.Name}-{partition.Index}"))
                        throw new IOException($"{topic.Name}-{partition.Index} in {working.Root} isn't in sync");
        });
        await StopAsync([broker], "repairs its disk");
        broker.Disk.ReadOnlyMount = null;
        Start([broker]);
    }

    /// <summary>Moves all clocks by eight days, which is more than the offsets' retention. A new group coordinator must
    /// still keep the offsets that are committed after the jump.</summary>
    private async Task JumpClocksAsync()
    {
        if (Operator.Shuffled(run.Brokers).FirstOrDefault(broker => broker.IsHurried) is { } alone)
            await JumpOneClockAsync(alone);
        var ms = Random.Any(EightDaysMs, EightDaysMs, -EightDaysMs);
        run.Log(Plan.Clients, LogLine.OfFault, $"all clocks jump eight days {(ms > 0 ? "ahead" : "back")}");
        foreach (var clock in run.Servers.Select(server => server.Clock).Append((Clock)access.Clock)) clock.Jump(ms);
        await WriteAsync();
        await _clients.StopAsync();
        await StopAsync(run.Brokers, "restarts it");
        Start(run.Brokers);
        await AwaitHealthAsync();
        await Process.Running.Sleep(2 * ServerMachine.ExpiryCheckMs * 1000L);
        await ReadBackAsync();
    }

    /// <summary>Sets one broker's date beyond a topic's retention, until it has checked for old segments.</summary>
    private async Task JumpOneClockAsync(ServerMachine broker)
    {
        await CreateTopicAsync(Dated, Plan.PerKind, retentionMs: EightDaysMs / 2);
        using var cluster = access.NewKafkaClient();
        using var producer = new Producer(cluster, new());
        var sent = await Substitutes.ForTask.WhenAll(
            Enumerable.Range(0, Plan.PerKind).Select(partition => producer.SendAsync(Dated, null, [1], partition)));
        broker.Log(LogLine.OfFault, "its clock jumps eight days ahead, and later back");
        broker.Clock.Jump(EightDaysMs);
        await Process.Running.Sleep(2 * ServerMachine.HurriedRetentionCheckMs * 1000L);
        broker.Clock.Jump(-EightDaysMs);
        foreach (var (partition, delivery) in sent.Index())
            if (delivery.Error == ErrorCode.None && new ReplicaFiles(run.Brokers, new(Dated, partition)).AreAllEmpty)
                run.Checker.Report(Watching.ServerIoProperties.RecoveriesEndWell.BrokenBy(
                    $"retention has deleted new records of {Dated}-{partition}, by the date of {broker.Name} alone"));
        await AskAsync(admin => admin.DeleteTopicsAsync(Dated));
    }

    private Task AwaitTroubleAsync(ServerMachine broker, string trouble) => Operator.UntilAsync(
        () => broker.IsServing && broker.WhyNotHealthy?.Contains(trouble, StringComparison.Ordinal) == true,
        $"{broker.Name} doesn't run and report that a folder {trouble}");
}
