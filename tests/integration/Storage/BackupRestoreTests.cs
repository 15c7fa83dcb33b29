using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Configuration;
using Reference.Integration.Ensemble;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Storage;

/// <summary>Tests brokers that start after an operator has copied, restored or deleted their files.</summary>
public sealed class BackupRestoreTests : ConfiguredCluster
{
    private const int Records = 6;

    private static readonly string[] Compacted = ["log.cleanup.policy=compact", "log.cleaner.enable=false"];

    private readonly Warnings _warnings = new();

    public BackupRestoreTests() => Loggers = _warnings;

    // A batch that is large enough to need a segment of its own.
    private byte[] Batch => Batches.Of(0, 0, Clock.WallMs, new string('x', 600));

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public async Task A_sole_replica_that_has_lost_its_newest_segments_leads_and_reports_the_loss()
    {
        await Fill(1);
        RemoveSegments(1, 4, 5);

        var broker = await Start(1);

        Assert.Equal(4, await NextOffset(broker));
        Assert.Contains(_warnings,
            line => line.Contains("broker 1 leads with what it has: start offset 0 and end offset 4"));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "CTRL-LEAD-4")]
    public async Task A_sole_replica_with_an_emptied_middle_segment_waits_for_the_file_or_for_ElectLeaders(bool returns)
    {
        await Fill(1);
        var segment = Folder.At($"1/t-0/{2:D20}.log");
        var bytes = File.ReadAllBytes(segment);
        File.WriteAllBytes(segment, []);
        var broker = await StartWithoutLeader();

        if (returns)
        {
            await Stop(1);
            File.WriteAllBytes(segment, bytes);
            broker = await Start(1);
        }
        else await AcceptLoss();

        Assert.Equal(Records, await NextOffset(broker));
        using var fetched = await broker.Send(Apis.Fetch, FetchOf("t", offset: 2));
        Assert.Equal(returns ? 2 : 3, new RecordBatch(fetched.Topics[0].Partitions[0].Records.Memory.Span).BaseOffset);
        Assert.Equal(!returns, _warnings.Any(line => line.Contains("and a gap below 3")));
    }

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public async Task Replicas_whose_oldest_segments_were_removed_serve_the_remaining_records()
    {
        await Fill(1, 2, 3);
        RemoveSegments(1, 0, 1, 2);
        RemoveSegments(2, 0, 1);
        RemoveSegments(3, 0, 1, 2, 3);

        var (_, second, _) = (await Start(1), await Start(2), await Start(3));

        await Until(async () => (await Describe(second, "t")).Partitions is [{ LeaderId: 2, Isr.Length: 3 }]);
        using var fetched = await second.Send(Apis.Fetch, FetchOf("t", offset: 2));
        Assert.Equal(2, new RecordBatch(fetched.Topics[0].Partitions[0].Records.Memory.Span).BaseOffset);
        Assert.Equal(Records, await NextOffset(second));
    }

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public async Task The_command_in_the_no_leader_warning_elects_the_replica_with_the_longest_log()
    {
        await Fill(1, 2, 3);
        Directory.Delete(Folder.At("1/t-0"), recursive: true);
        RemoveSegments(2, 4, 5);
        RemoveSegments(3, 5);
        var (first, _, third) = (await Start(1), await Start(2), await Start(3));
        await Until(async () =>
            (await PartsOf(1).Controller.StateAsync()).Partitions.Values.Single().Extents.Count == 3);
        Assert.Equal(-1, (await Describe(first, "t")).Partitions[0].LeaderId);

        await AcceptLoss();

        await UntilLeader(third, "t", 3);
        Assert.Equal(5, await NextOffset(third));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "REPL-IDEM-10")]
    public async Task No_producer_id_is_given_out_twice_after_the_ensemble_is_restored(bool hasGivenIdsBefore)
    {
        var broker = await Start(1);
        await Create(broker, "t", [1]);
        List<long> ids = hasGivenIdsBefore ? [await NewProducerId(broker)] : [];
        await Stop(1);
        await RestartEnsemble(() => Copy("ensemble", "backup"));
        for (var restart = 0; restart < 2; restart++)
        {
            ids.Add(await NewProducerId(await Start(1)));
            await Stop(1);
        }

        await RestartEnsemble(() => Copy("backup", "ensemble"));

        Assert.True(await NewProducerId(await Start(1)) > ids.Max());
    }

    [Fact, Trait("Rule", "CTRL-DISK-3")]
    public async Task After_a_ZooKeeper_restore_the_replica_with_the_newest_records_becomes_leader()
    {
        await Fill(1, 2);
        await RestartEnsemble(() => Copy("ensemble", "backup"));
        var (_, second) = (await Start(1), await Start(2));
        await Until(async () => (await Describe(second, "t")).Partitions is [{ Isr.Length: 2 }]);
        await Stop(1);
        for (var restart = 0; restart < 5; restart++)
        {
            Assert.Equal(Records + restart, await NextOffset(second));
            await Stop(2);
            second = await Start(2);
        }
        await Stop(2);
        await RestartEnsemble(() => Copy("backup", "ensemble"));

        (second, _) = (await Start(2), await Start(1));

        await Until(async () => (await Describe(second, "t")).Partitions is [{ LeaderId: 2, Isr.Length: 2 }]);
        Assert.Equal(Records + 5, await NextOffset(second));
    }

    [Theory, InlineData(null), InlineData("version: 0\ntopic_id: 5Zq1bX0uQ7CkPz3mH8aLxw"), Trait("Rule", "CTRL-DISK-3")]
    public async Task A_follower_with_a_later_epoch_but_not_the_topic_id_does_not_unseat_the_leader(string? metadata)
    {
        await Fill(1, 2);
        File.WriteAllText(Folder.At("2/t-0/leader-epoch-checkpoint"), $"0\n2\n0 0\n100 {Records}\n");
        File.Delete(Folder.At("2/t-0/partition.metadata"));
        if (metadata is not null) File.WriteAllText(Folder.At("2/t-0/partition.metadata"), metadata);
        var (first, second) = (await Start(1), await Start(2));

        // A broker answers the controller's commands in order.
        await Create(first, "later", [2]);
        await UntilLeader(second, "later", 2);

        Assert.Equal(Records, await NextOffset(first));
        Assert.InRange((await Describe(first, "t")).Partitions[0].LeaderEpoch, 0, 99);
        Assert.DoesNotContain(_warnings, line => line.Contains("t-0 has no leader"));
    }

    [Fact, Trait("Rule", "CTRL-DISK-3")]
    public async Task A_broker_that_refuses_to_lead_a_partition_fails_its_health_check()
    {
        await Fill(1);
        var epochs = Folder.At("1/t-0/leader-epoch-checkpoint");
        File.WriteAllText(epochs, $"0\n2\n0 0\n1000000 {Records}\n");

        await Start(1);

        await Until(() => Task.FromResult(WhyNotHealthy(1)?.Contains("leader of t-0, but has refused") == true));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "LOG-DIR-9"), Trait("Tier", "Full")]
    public async Task Restoring_one_broker_from_a_backup_does_not_truncate_the_other_replicas(bool isRunning)
    {
        await Fill(1, 2);
        if (!isRunning) await Shell("cp -a 1 backup");
        var (first, _) = (await Start(1), await Start(2));
        await Until(async () => (await Describe(first, "t")).Partitions is [{ LeaderId: 1, Isr.Length: 2 }]);
        if (isRunning) await Shell("cp -a 1 backup || true");
        Assert.Equal(Records, await NextOffset(first));
        await Stop(2);
        await Stop(1);

        await Shell("rm -r 1 && cp -a backup 1");
        var (_, second) = (await Start(1), await Start(2));

        await Until(async () => (await Describe(second, "t")).Partitions is [{ LeaderId: 2, Isr.Length: 2 }]);
        Assert.Equal(Records + 1, await NextOffset(second));
        Assert.False(File.Exists(Folder.At("1/.restored")));
    }

    [Fact, Trait("Rule", "LOG-DIR-9"), Trait("Tier", "Full")]
    public async Task A_killed_brokers_log_dir_serves_from_another_disk_while_the_other_replica_is_dead()
    {
        await Fill(1, 2);

        await Shell("rm 1/.kafka_cleanshutdown && cp -a 1 new && rm -r 1 && mv new 1");

        Assert.Equal(Records, await NextOffset(await Start(1)));
    }

    [Fact, Trait("Rule", "LOG-DIR-9"), Trait("Tier", "Full")]
    public async Task Moving_a_stopped_brokers_log_dir_to_another_disk_is_not_mistaken_for_a_restore()
    {
        await Fill(1, 2);

        await Shell("cp -a 1 new && rm -r 1 && mv new 1");

        Assert.Equal(Records, await NextOffset(await Start(1)));
        Assert.DoesNotContain(_warnings, line => line.Contains("is a copy"));
    }

    [Fact, Trait("Rule", "LOG-DIR-9"), Trait("Tier", "Full")]
    public async Task A_restored_log_keeps_the_segments_after_a_gap_even_if_they_are_marked_unflushed()
    {
        await Fill(1);
        RemoveSegments(1, 2);
        await Shell(@"touch 1/.restored && sed -i -E 's/^([0-9]{20}) [0-9]{20}(.)[0-9]{10}/\1 " + new string('0', 20)
            + @"\20000000001/' 1/log-ledger");

        var broker = await StartWithoutLeader();
        await AcceptLoss();

        Assert.Equal(Records, await NextOffset(broker));
    }

    [Theory, InlineData(2, 200), InlineData(2, 4), InlineData(5, 200), Trait("Rule", "LOG-DIR-9")]
    public async Task Startup_fails_and_deletes_no_segment_if_a_restored_log_has_a_damaged_base_offset(
        int offset, byte damaged)
    {
        await Fill(1);
        RestoreWithBaseOffset(offset, damaged);

        await Assert.ThrowsAsync<CorruptFileException>(() => Start(1));

        Assert.Equal(Records, Directory.GetFiles(Folder.At("1/t-0"), "*.log").Length);
    }

    [Fact, Trait("Rule", "LOG-DIR-9")]
    public async Task Startup_fails_if_a_restored_log_has_an_overlapping_batch_and_no_ledger_file()
    {
        await Fill(1);
        RestoreWithBaseOffset(2, 200);
        File.Delete(Folder.At("1/log-ledger"));

        await Assert.ThrowsAsync<CorruptFileException>(() => Start(1));
    }

    [Fact, Trait("Rule", "LOG-DIR-9")]
    public async Task Startup_fails_and_truncates_nothing_if_an_overlapping_batch_precedes_a_corrupt_one()
    {
        await Fill(1);
        var segment = Folder.At($"1/t-0/{2:D20}.log");
        var corrupt = File.ReadAllBytes(segment);
        corrupt[^1] ^= 1;
        File.AppendAllBytes(segment, corrupt);
        RestoreWithBaseOffset(2, 200);

        await Assert.ThrowsAsync<CorruptFileException>(() => Start(1, Compacted));

        Assert.Equal(2 * corrupt.Length, new FileInfo(segment).Length);
    }

    [Fact, Trait("Rule", "LOG-DIR-9")]
    public async Task A_restored_compacted_log_with_one_overlapping_batch_loses_only_that_batch()
    {
        await Fill(1);
        RestoreWithBaseOffset(2, 200);

        await StartWithoutLeader(Compacted);

        Assert.Contains(_warnings, line => line.Contains("t-0: records are missing"));
        Assert.Equal(Records - 1, new DirectoryInfo(Folder.At("1/t-0")).GetFiles("*.log").Count(log => log.Length > 0));
    }

    [Fact, Trait("Rule", "LOG-DIR-9")]
    public async Task A_restored_log_drops_the_segments_that_compaction_merged_during_the_copy()
    {
        await Fill(1);
        for (var merged = 1; merged < Records; merged++)
            File.AppendAllBytes(
                Folder.At($"1/t-0/{0:D20}.log"), File.ReadAllBytes(Folder.At($"1/t-0/{merged:D20}.log")));
        RemoveSegments(1, Records - 1);
        File.WriteAllText(Folder.At("1/.restored"), "");

        Assert.Equal(Records, await NextOffset(await Start(1)));
    }

    private async Task<KafkaConnection> StartWithoutLeader(params string[] lines)
    {
        var broker = await Start(1, lines);
        await Until(async () => (await PartsOf(1).Controller.StateAsync()).Partitions.Values.Single()
            is { Extents.Count: 1, IsWriting: false });
        await UntilLeader(broker, "t", -1);
        return broker;
    }

    /// <summary>Runs the command that the controller has logged.</summary>
    private async Task AcceptLoss()
    {
        var command = _warnings.Last(line => line.Contains("t-0 has no leader")).Split("run: reference ")[1];
        var ran = await Clients.Installed.Run(Commands.ClusterProcess.OwnProgram, "",
            command.Replace("HOST:PORT", $"127.0.0.1:{PortOf(1)}").Split(' '));
        Assert.Equal(0, ran.ExitCode);
    }

    private async Task Shell(string commands) =>
        Assert.Equal(0, (await Clients.Installed.Run("bash", $"cd '{Folder.Path}' && {commands}")).ExitCode);

    private static async Task<long> NewProducerId(KafkaConnection broker)
    {
        var response = await broker.Send(Apis.InitProducerId, new InitProducerIdRequest());
        Assert.Equal(ErrorCode.None, response.Error);
        return response.ProducerId;
    }

    private async Task Fill(params int[] replicas)
    {
        var broker = await Start(1);
        foreach (var id in replicas.Skip(1)) await Start(id);
        await Create(broker, "t", replicas, "segment.bytes=1000");
        for (var count = 0; count < Records; count++) Assert.Equal(count, await NextOffset(broker));
        foreach (var id in replicas.Reverse()) await Stop(id);
    }

    private async Task<long> NextOffset(KafkaConnection leader)
    {
        ProducePartitionResult? result = null;
        await Until(async () => (result = await Produce(leader, "t", Batch)).Error == ErrorCode.None);
        return result!.BaseOffset;
    }

    private void RestoreWithBaseOffset(int offset, byte damaged)
    {
        using var segment = File.OpenWrite(Folder.At($"1/t-0/{offset:D20}.log"));
        segment.Position = sizeof(long) - 1;
        segment.WriteByte(damaged);
        File.WriteAllText(Folder.At("1/.restored"), "");
    }

    private void RemoveSegments(int broker, params long[] baseOffsets)
    {
        foreach (var baseOffset in baseOffsets)
        {
            var files = Directory.GetFiles(Folder.At($"{broker}/t-0"), $"{baseOffset:D20}.*");
            Assert.Contains(files, file => file.EndsWith(".log"));
            foreach (var file in files) File.Delete(file);
        }
    }

    private void Copy(string from, string to)
    {
        var target = Folder.At($"{to}/version-2");
        if (Directory.Exists(target)) Directory.Delete(target, recursive: true);
        Directory.CreateDirectory(target);
        foreach (var file in Directory.GetFiles(Folder.At($"{from}/version-2")))
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
    }
}
