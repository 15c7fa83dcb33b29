using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Integration.Configuration;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Storage;

/// <summary>Tests brokers whose disks come back older than they were, without any sign of that.</summary>
public sealed class OldDiskTests : ConfiguredCluster
{
    private readonly Warnings _warnings = new();

    public OldDiskTests() => Loggers = _warnings;

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "CTRL-REBOOT-5"), Trait("Rule", "CTRL-LEAD-11")]
    public async Task A_folder_that_is_put_back_does_not_lead_with_its_old_log(bool isFromBeforeTheTopic)
    {
        var first = await StartAll(1, 2, 3);
        if (isFromBeforeTheTopic) Copy("1", "backup");
        await Create(first, "t", [1, 2, 3]);
        await Write(first, 0, 10);
        if (!isFromBeforeTheTopic) Copy("1", "backup");
        await Write(first, 10, 100);
        await StopAll(3, 2, 1);

        Copy("backup", "1");
        await StartAll(1, 2, 3);

        await Write(await LeaderWithIsrOf(3), 100, 101);
        Assert.Equal(3, Enumerable.Range(1, 3).Count(id => SegmentOf(id).SequenceEqual(SegmentOf(2))));
        Assert.Empty(Directory.GetFiles(Folder.Path, "*.set-aside", SearchOption.AllDirectories));
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5"), Trait("Tier", "Nightly")]
    public async Task After_a_power_failure_of_all_brokers_two_of_three_serve_all_records()
    {
        var first = await StartAll(1, 2, 3);
        await Create(first, "t", [1, 2, 3]);
        await Write(first, 0, 10);
        foreach (var name in (string[])["ensemble", "1", "2"]) Copy(name, $"{name}-at-the-failure");
        await StopAll(3, 2, 1);
        foreach (var name in (string[])["1", "2"])
        {
            Copy($"{name}-at-the-failure", name);
            File.WriteAllText(Folder.At($"{name}/.boot-id"), "an earlier boot\n");
        }

        await RestartEnsemble(() => Copy("ensemble-at-the-failure", "ensemble"));
        await StartAll(1, 2);

        await Write(await LeaderWithIsrOf(2), 10, 11);
        Assert.DoesNotContain(_warnings, line => line.Contains("leads with what it has"));
    }

    [Fact, Trait("Rule", "CTRL-LEAD-13"), Trait("Tier", "Nightly")]
    public async Task With_two_replicas_the_better_log_takes_over_from_an_old_disk_that_has_led_alone()
    {
        var first = await StartAll(1, 2);
        await Create(first, "t", [1, 2]);
        await Write(first, 0, 10);
        Copy("1", "backup");
        await Write(first, 10, 20);
        await StopAll(2, 1);
        Copy("backup", "1");
        first = await Start(1);
        await Until(async () => (await Fetch(first, "t")).Error == ErrorCode.None);

        await Start(2);

        await Write(await LeaderWithIsrOf(2), 20, 21);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5")]
    public async Task A_folder_is_marked_as_flushed_only_until_a_topic_sets_flush_ms()
    {
        var broker = await Start(1);
        await Create(broker, "t", [1]);
        Assert.True(File.Exists(Folder.At("1/.all-flushed")));

        await Create(broker, "lazy", [1], "flush.ms=1000");
        await Until(async () => (await Fetch(broker, "lazy")).Error == ErrorCode.None);

        Assert.False(File.Exists(Folder.At("1/.all-flushed")));
    }

    [Fact, Trait("Rule", "CTRL-LEAD-11")]
    public async Task A_replica_that_has_left_the_ISR_does_not_lead_after_only_the_ensemble_is_restored()
    {
        var first = await StartAll(1, 2, 3);
        await Create(first, "t", [1, 2, 3]);
        await Write(first, 0, 10);
        Copy("ensemble", "backup");
        await Stop(1);
        await Write(await LeaderWithIsrOf(2, ask: 2), 10, 100);
        await StopAll(3, 2);

        await RestartEnsemble(() => Copy("backup", "ensemble"));
        await StartAll(1, 2, 3);

        await Write(await LeaderWithIsrOf(3), 100, 101);
        Assert.Equal(3, Enumerable.Range(1, 3).Count(id => SegmentOf(id).SequenceEqual(SegmentOf(2))));
    }

    [Fact, Trait("Rule", "CTRL-LEAD-11"), Trait("Rule", "REPL-TRUNC-7"), Trait("Tier", "Nightly")]
    public async Task Committed_records_that_an_unclean_election_gives_up_stay_in_a_file_that_dump_log_reads()
    {
        var first = await StartAll(1, 2);
        await Create(first, "t", [1, 2], "min.insync.replicas=2");
        await Write(first, 0, 10);
        Copy("1", "backup");
        await Write(first, 10, 20);
        await Until(async () =>
            (await PartsOf(2).Partitions.SnapshotAsync()).Partitions.Single().State.HighWatermark == 20);
        await StopAll(2, 1);
        Copy("backup", "1");
        first = await Start(1);
        await Until(() => Task.FromResult(_warnings.Any(line => line.Contains("Start the brokers [2]"))));
        var command = _warnings.Last(line => line.Contains("Start the brokers")).Split("with: reference ")[1];
        var ran = await Clients.Installed.Run(Commands.ClusterProcess.OwnProgram, "",
            command.Replace("HOST:PORT", $"127.0.0.1:{PortOf(1)}").Split(' '));
        Assert.Equal(0, ran.ExitCode);
        // Until the leader appends, the better log would take over (CTRL-LEAD-13).
        await Until(async () =>
            (await Produce(first, "t", Batches.Of(0, 0, Clock.WallMs, "new"), acks: 1)).Error == ErrorCode.None);

        FaultyDisk second = null!;
        DiskOf = (_, disk) => second = new(disk) { Space = (1 << 20, DiskReserve.SizeOn(1 << 20)) };
        await Start(2);
        await Until(() => Task.FromResult(_warnings.Any(line => line.Contains("more bytes on its disk"))));
        Assert.Empty(Directory.GetFiles(Folder.At("2"), "*.set-*"));
        Assert.True(SegmentOf(2).Length > SegmentOf(1).Length);
        second.Space = null;
        await Write(await LeaderWithIsrOf(2), 11, 12);

        var file = Assert.Single(Directory.GetFiles(Folder.At("2"), "*.set-aside"));
        var dumped = new StringWriter();
        new LogDump(dumped, new(Records: true, Contents: true, Offsets: false)).Dump(file);
        Assert.Equal(Enumerable.Range(10, 10), Enumerable.Range(0, 20).Where(n => $"{dumped}".Contains($"<{n}>")));
        Assert.Contains(_warnings, line => line.Contains(file));
        await Stop(2);
        await Start(2);
        Assert.Contains(file, WhyNotHealthy(2));
        File.Delete(file);
        Assert.Null(WhyNotHealthy(2));
    }

    [Fact, Trait("Rule", "CTRL-LEAD-11")]
    public async Task After_the_znodes_are_copied_to_a_new_ensemble_a_restarted_broker_leads_alone()
    {
        var first = await StartAll(1, 2);
        await Create(first, "t", [1, 2]);
        await Write(first, 0, 10);
        await StopAll(2, 1);
        List<(string Path, Coordination.Blob Data)> znodes = [("", default)];
        await using (var old = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}"))
        {
            for (var i = 0; i < znodes.Count; i++)
                foreach (var name in await old.Client.GetChildrenAsync(i == 0 ? "/" : znodes[i].Path))
                {
                    var path = $"{znodes[i].Path}/{name}";
                    if (path != "/zookeeper" && await old.Client.GetDataAsync(path) is { Stat.EphemeralOwner: 0 } znode)
                        znodes.Add((path, znode.Data));
                }
        }
        await RestartEnsemble(() => Directory.Delete(Folder.At("ensemble"), recursive: true));
        await using (var fresh = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}"))
        {
            foreach (var (path, data) in znodes.Skip(1)) await fresh.Client.CreateAsync(path, data);
        }

        await Start(1);
        await Write(await LeaderWithIsrOf(1), 10, 11);
        await Stop(1);
        await Start(1);

        await Write(await LeaderWithIsrOf(1), 11, 12);
    }

    private async Task<KafkaConnection> StartAll(params int[] ids)
    {
        foreach (var id in ids) await Start(id);
        return await Connect(ids[0]);
    }

    private async Task StopAll(params int[] ids)
    {
        foreach (var id in ids) await Stop(id);
    }

    private async Task<KafkaConnection> LeaderWithIsrOf(int size, int ask = 1)
    {
        var (broker, leader) = (await Connect(ask), -1);
        await Until(async () => (await Describe(broker, "t")).Partitions is [var only] && only.Isr.Length == size
            && (leader = only.LeaderId) >= 0);
        return await Connect(leader);
    }

    private async Task Write(KafkaConnection leader, int from, int upTo)
    {
        for (var offset = from; offset < upTo; offset++)
        {
            var (batch, result) = (Batches.Of(0, 0, Clock.WallMs, $"<{offset}>"), new ProducePartitionResult());
            await Until(async () => (result = await Produce(leader, "t", batch)).Error == ErrorCode.None);
            Assert.Equal(offset, result.BaseOffset);
        }
    }

    private byte[] SegmentOf(int broker) => File.ReadAllBytes(Folder.At($"{broker}/t-0/{0:D20}.log"));

    /// <summary>Copies an idle server's folder as <c>cp -r</c> does, which keeps no times.</summary>
    private void Copy(string from, string to)
    {
        if (Directory.Exists(Folder.At(to))) Directory.Delete(Folder.At(to), recursive: true);
        foreach (var file in Directory.GetFiles(Folder.At(from), "*", SearchOption.AllDirectories))
        {
            if (Path.GetFileName(file) is "lock" or ".lock" || Path.GetExtension(file) is ".tmp") continue;
            var target = Path.Combine(Folder.At(to), Path.GetRelativePath(Folder.At(from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            using var source = File.Open(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var copy = File.Create(target);
            source.CopyTo(copy);
        }
    }
}
