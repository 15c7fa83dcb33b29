using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Zab;
using static Reference.Integration.Ensemble.ServerOnDisk;

namespace Reference.Integration.Ensemble;

/// <summary>An ensemble server starts from a copy of its folder.</summary>
public sealed class RestoredLogTests
{
    private const int Writes = 20;

    /// <summary>The ways in which a server can tell that its folder is old.</summary>
    public enum Sign { None, FileTimes, Marker, LaterLogEnd }

    [Theory, InlineData(Sign.FileTimes), InlineData(Sign.Marker), InlineData(Sign.LaterLogEnd)]
    [Trait("Rule", "ZAB-DISK-13"), Trait("Tier", "Full")]
    public async Task A_restored_and_a_stale_voter_wait_for_the_third_which_has_more_writes(Sign sign)
    {
        await using var cluster = new Cluster();
        await RestoreOneAndLeaveOneStaleAsync(cluster, sign);

        await Cluster.UntilAsync(() => cluster.StatusOf(2).IsServing
            || cluster.Warnings.Any(line => line.Contains("server 1 (this one) has a restored folder")));
        cluster.Start(3);

        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync(server: 1);
        Assert.Equal(Writes, (await client.GetChildrenAsync("/first")).Count());
    }

    [Fact, Trait("Rule", "ZAB-DISK-14"), Trait("Tier", "Full")]
    public async Task A_voter_sets_aside_the_committed_writes_that_its_leader_lacks_and_dump_log_prints_them()
    {
        await using var cluster = new Cluster();
        await RestoreOneAndLeaveOneStaleAsync(cluster, Sign.None);
        await CreateAsync(cluster, "/later");

        cluster.Start(3);
        await cluster.WaitForLeaderAsync();

        var file = Assert.Single(Directory.GetFiles(cluster.Folder.At("3/version-2"), "lost.*"));
        Assert.Contains(cluster.Warnings, line => line.Contains(Path.GetFileName(file)));
        var dump = await Clients.Installed.Run(
            Commands.ClusterProcess.OwnProgram, "", ["dump-log", "--print-data-log", "--files", file]);
        Assert.Equal(0, dump.ExitCode);
        Assert.All(Enumerable.Range(0, Writes), n => Assert.Contains($"path: /first/{n} data:", dump.StandardOutput));

        await cluster.StopAsync(3);
        cluster.Start(3);
        Assert.Contains(Path.GetFileName(file), cluster.WhyNotHealthy(3));
        File.Delete(file);
        Assert.Null(cluster.WhyNotHealthy(3));
    }

    [Fact, Trait("Rule", "ZAB-DISK-14"), Trait("Tier", "Full")]
    public async Task A_voter_sets_nothing_aside_if_it_truncates_only_what_was_never_committed()
    {
        await using var cluster = new Cluster();
        await CreateAsync(cluster, "/first");
        await cluster.StopAsync(3);
        using var disk = new FileDisk(cluster.Folder.At("3"));
        var (durable, _, log) = Recovery.Run(disk, NullLogger.Instance);
        foreach (var id in cluster.RunningIds.ToArray()) await cluster.StopAsync(id);
        using (log)
        {
            for (var more = 1; more <= Writes; more++)
                log.Add(LogRecordKind.Append, new(durable.History.Last.Value + more), []);
            await log.SyncAsync();
        }
        cluster.Start(1);
        cluster.Start(2);
        await CreateAsync(cluster, "/later");

        cluster.Start(3);
        await cluster.WaitForLeaderAsync();

        Assert.Empty(Directory.GetFiles(cluster.Folder.At("3/version-2"), "lost.*"));
    }

    [Fact, Trait("Rule", "ZAB-VOTE-6"), Trait("Tier", "Full")]
    public async Task The_latest_backup_of_a_restored_ensemble_wins_although_its_server_starts_last()
    {
        await using var cluster = new Cluster();
        await CreateAsync(cluster, "/first");
        using var older = cluster.Folder.Copy();
        await CreateAsync(cluster, "/second");
        using var newer = cluster.Folder.Copy();

        await RestoreAsync(cluster, older, Sign.FileTimes, 2, 3);
        await cluster.WaitForWarningAsync("server 3 (this one) has a restored folder");
        Restore(cluster, newer, Sign.FileTimes, 1);
        cluster.Start(1);

        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync(server: 3);
        Assert.Equal(["first", "second", "zookeeper"], (await client.GetChildrenAsync("/")).Order());
    }

    [Fact, Trait("Rule", "ZAB-VOTE-6"), Trait("Tier", "Full")]
    public async Task Two_restored_voters_elect_a_leader_once_the_third_runs_with_an_empty_folder()
    {
        await using var cluster = new Cluster();
        await CreateAsync(cluster, "/first");
        using var backup = cluster.Folder.Copy();

        await RestoreAsync(cluster, backup, Sign.Marker, 1, 2);
        Directory.Delete(cluster.Folder.At("3"), recursive: true);
        cluster.Start(3);

        await CreateAsync(cluster, "/first/second");
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "COORD-MOVE-4"), Trait("Tier", "Full")]
    public async Task A_session_survives_a_restore_only_if_its_client_has_seen_no_lost_zxid(bool writesAfterBackup)
    {
        await using var cluster = new Cluster();
        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync();
        await client.CreateAsync("/first", default);
        await cluster.WaitUntilConvergedAsync();
        using var backup = cluster.Folder.Copy();
        if (writesAfterBackup) await client.CreateAsync("/lock", default, CreateMode.Ephemeral);

        await RestoreAsync(cluster, backup, Sign.FileTimes, 1, 2, 3);
        await CreateAsync(cluster, "/new");

        var expected = writesAfterBackup ? ClientState.Expired : ClientState.Connected;
        await Cluster.UntilAsync(() => client.State is ClientState.Expired or ClientState.Connected);
        Assert.Equal(expected, client.State);
    }

    [Fact, Trait("Rule", "ZAB-DISK-13")]
    public async Task A_marker_file_makes_a_server_count_as_restored_until_it_joins_an_epoch()
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. FirstEpoch, new EnterEpoch(2)]);
        File.WriteAllText(folder.At(".restored"), "");

        await using (var restored = new ServerOnDisk(folder))
        {
            Assert.Equal((2, true), (restored.Recovered.Durable.AcceptedEpoch, restored.Recovered.Durable.IsRestored));
            Assert.False(restored.Recovered.Durable.HasVote);
            await restored.WriteAsync(new EnterEpoch(2));
        }

        await using var restarted = new ServerOnDisk(folder);
        Assert.Equal((false, false), (restarted.Recovered.Durable.IsRestored, restarted.Recovered.Durable.HasVote));
    }

    [Theory, InlineData(1), InlineData(2), Trait("Rule", "ZAB-DISK-13")]
    public async Task A_log_that_ends_before_the_zxid_in_committed_counts_as_restored(uint committed)
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. FirstEpoch, Entry(1, 1)]);
        using (var disk = new FileDisk(folder.Path))
        using (var note = new CommitNote(disk))
            note.Save(Zxid.Of(1, committed));

        await using var restarted = new ServerOnDisk(folder);

        var durable = restarted.Recovered.Durable;
        Assert.Equal((committed == 2, committed == 1), (durable.IsRestored, durable.HasVote));
    }

    [Fact, Trait("Rule", "ZAB-DISK-12")]
    public async Task A_server_whose_snapshot_is_ahead_of_a_leader_that_missed_its_restore_exits_with_advice()
    {
        await using var cluster = new Cluster(each => each.MyId == 3 ? each with { SnapCount = 4 } : each);
        await CreateAsync(cluster, "/first");
        using var older = cluster.Folder.Copy();
        using var disk = new FileDisk(cluster.Folder.At("3"));
        for (var more = 0; !Recovery.Zxids(disk, "snapshot.").Exists(zxid => zxid.Counter > 10); more++)
            await CreateAsync(cluster, $"/{more}");

        await RestoreAsync(cluster, older, Sign.None, 1, 2);
        await cluster.WaitForLeaderAsync();
        cluster.Start(3);

        var error = await Assert.ThrowsAsync<UserError>(() => cluster.WaitForExitAsync(3));
        Assert.Contains("move the folder version-2", error.Message);
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "ZAB-DISK-12"), Trait("Tier", "Full")]
    public async Task A_log_that_is_shorter_than_logEnd_gives_no_vote_and_is_kept_only_if_it_is_a_backup(bool isBackup)
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. FirstEpoch, Entry(1, 1)]);
        using var copy = folder.Copy();
        await using (var second = new ServerOnDisk(folder)) await second.WriteAsync(Entry(1, 2));
        File.Copy(folder.At(StorageNames.LogEnd), copy.At(StorageNames.LogEnd), overwrite: true);
        foreach (var file in Directory.GetFiles(copy.At(StorageNames.Folder)))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(isBackup ? -1 : 1));

        await using var restarted = new ServerOnDisk(copy);

        Assert.Equal((false, isBackup), (restarted.Recovered.Durable.HasVote, restarted.Recovered.Durable.IsRestored));
        Assert.Equal(isBackup ? ["1.1"] : [], restarted.History);
    }

    [Theory, InlineData(0), InlineData(-8), Trait("Rule", "ZAB-DISK-12")]
    public async Task A_truncated_transaction_log_in_a_backup_counts_as_data_loss(int shift)
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder))
            await first.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
        var cut = LogContent.Read(new FileDisk(folder.Path), FirstLog, isLast: true).Records[0].End + shift;
        using (var log = File.OpenWrite(folder.At(FirstLog))) log.SetLength(cut);
        File.SetLastWriteTimeUtc(folder.At(FirstLog), DateTime.UtcNow.AddHours(-1));

        await using var restarted = new ServerOnDisk(folder);

        Assert.Equal((false, false), (restarted.Recovered.Durable.HasVote, restarted.Recovered.Durable.IsRestored));
    }

    [Theory, InlineData(0), InlineData(40), Trait("Rule", "ZAB-DISK-12")]
    public async Task A_restored_log_ends_where_its_server_has_overtaken_the_backup(int copiedBytesOfRecord)
    {
        using var folder = new TemporaryFolder();
        await WriteOvertakenLogAsync(folder, copiedBytesOfRecord);
        File.WriteAllText(folder.At(".restored"), "");

        await using (var restored = new ServerOnDisk(folder))
        {
            Assert.Equal(["1.1"], restored.History);
            await restored.WriteAsync(new EnterEpoch(1), Entry(1, 2));
        }

        await using var restarted = new ServerOnDisk(folder);
        Assert.Equal(["1.1", "1.2"], restarted.History);
    }

    [Fact, Trait("Rule", "ZAB-DISK-12")]
    public async Task Zeros_between_records_are_damage_in_a_log_that_is_no_copy()
    {
        using var folder = new TemporaryFolder();
        await WriteOvertakenLogAsync(folder, copiedBytesOfRecord: 0);

        using var disk = new FileDisk(folder.Path);
        Assert.Throws<CorruptFileException>(() => Recovery.Run(disk, NullLogger.Instance));
    }

    [Fact, Trait("Rule", "ZAB-DISK-12")]
    public async Task A_flipped_bit_is_damage_in_a_restored_log_too()
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder))
            await first.WriteAsync([.. FirstEpoch, new Append(Zxid.Of(1, 1), new(new byte[2000]))]);
        var log = File.ReadAllBytes(folder.At(FirstLog));
        log[100] ^= 1;
        File.WriteAllBytes(folder.At(FirstLog), log);
        File.WriteAllText(folder.At(".restored"), "");

        using var disk = new FileDisk(folder.Path);
        Assert.Throws<CorruptFileException>(() => Recovery.Run(disk, NullLogger.Instance));
    }

    /// <summary>Leaves what the manual's tar stores if it reads <c>logEnd</c> and the log's first 2 KiB after one
    /// write, and the rest after forty.</summary>
    private static async Task WriteOvertakenLogAsync(TemporaryFolder folder, int copiedBytesOfRecord)
    {
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. FirstEpoch, Entry(1, 1)]);
        var logEnd = File.ReadAllBytes(folder.At(StorageNames.LogEnd));
        using var disk = new FileDisk(folder.Path);
        var zerosFrom = (int)LogEnd.Read(disk)!.Value.Offset + copiedBytesOfRecord;
        await using (var second = new ServerOnDisk(folder))
            for (var counter = 2u; counter <= 40; counter++) await second.WriteAsync(Entry(1, counter));

        var log = File.ReadAllBytes(folder.At(FirstLog));
        log.AsSpan(zerosFrom..2048).Clear();
        File.WriteAllBytes(folder.At(FirstLog), log);
        File.WriteAllBytes(folder.At(StorageNames.LogEnd), logEnd);
    }

    private static async Task CreateAsync(Cluster cluster, string path)
    {
        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync();
        await client.CreateAsync(path, default);
        await cluster.WaitUntilConvergedAsync();
    }

    /// <summary>Servers 1 and 3 commit writes that server 2 misses. Then only 1 and 2 run, and 1 has forgotten them.
    /// </summary>
    private static async Task RestoreOneAndLeaveOneStaleAsync(Cluster cluster, Sign sign)
    {
        await CreateAsync(cluster, "/first");
        await cluster.StopAsync(2);
        await cluster.WaitForLeaderAsync();
        using var backup = cluster.Folder.Copy();
        await using (var client = await cluster.ConnectClientAsync(server: 1))
            for (var write = 0; write < Writes; write++) await client.CreateAsync($"/first/{write}", default);

        await RestoreAsync(cluster, backup, sign, 1);
        cluster.Start(2);
    }

    /// <summary>Stops all servers, and starts some from a backup.</summary>
    private static async Task RestoreAsync(Cluster cluster, TemporaryFolder backup, Sign sign, params int[] ids)
    {
        foreach (var id in cluster.RunningIds.ToArray()) await cluster.StopAsync(id);
        foreach (var id in ids)
        {
            Restore(cluster, backup, sign, id);
            cluster.Start(id);
        }
    }

    private static void Restore(Cluster cluster, TemporaryFolder backup, Sign sign, int id)
    {
        var logEnd = $"{id}/{StorageNames.LogEnd}";
        if (sign == Sign.LaterLogEnd) File.Copy(cluster.Folder.At(logEnd), backup.At(logEnd), overwrite: true);
        if (sign == Sign.Marker) File.WriteAllText(backup.At($"{id}/.restored"), "");
        Directory.Delete(cluster.Folder.At($"{id}"), recursive: true);
        Directory.Move(backup.At($"{id}"), cluster.Folder.At($"{id}"));
        foreach (var file in Directory.GetFiles(cluster.Folder.At($"{id}/version-2")))
        {
            var isOld = sign == Sign.FileTimes || (sign == Sign.LaterLogEnd && file.EndsWith("log.1"));
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(isOld ? -1 : 1));
        }
    }
}
