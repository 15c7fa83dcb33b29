using Microsoft.Extensions.Logging.Abstractions;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Zab;
using static Reference.Integration.Ensemble.ServerOnDisk;

namespace Reference.Integration.Ensemble;

public sealed class StorageTests
{
    [Fact]
    public async Task A_restarted_server_recovers_all_persisted_writes()
    {
        using var folder = new TemporaryFolder();
        await using (var server = new ServerOnDisk(folder))
        {
            Assert.Equal(Durable.Empty, server.Recovered.Durable);
            await server.WriteAsync(
            [
                .. FirstEpoch, Entry(1, 1), Entry(1, 2), Entry(1, 3),
                new Truncate(Zxid.Of(1, 2)), new AcceptEpoch(2), Entry(2, 1), new EnterEpoch(2),
            ]);
        }

        await using var again = new ServerOnDisk(folder);
        Assert.Equal((2, 2), (again.Recovered.Durable.AcceptedEpoch, again.Recovered.Durable.CurrentEpoch));
        Assert.Equal(["1.1", "1.2", "2.1"], again.History);
        Assert.Equal(Entry(1, 2).Txn, again.Recovered.Durable.History.Entries[1].Txn);
    }

    [Fact]
    public async Task A_server_that_crashes_before_it_enters_its_first_epoch_keeps_its_history()
    {
        using var folder = new TemporaryFolder();
        await using (var server = new ServerOnDisk(folder))
            await server.WriteAsync(new GainVote(), new AcceptEpoch(1), Entry(1, 1));
        await using var again = new ServerOnDisk(folder);
        Assert.Equal((1, 0), (again.Recovered.Durable.AcceptedEpoch, again.Recovered.Durable.CurrentEpoch));
        Assert.Equal(["1.1"], again.History);
    }

    [Theory, Trait("Rule", "ZAB-DISK-7")]
    [InlineData("version-2/acceptedEpoch", null)]
    [InlineData("version-2/acceptedEpoch", 0)]
    [InlineData("version-2/currentEpoch", null)]
    [InlineData("version-2/currentEpoch", 0)]
    [InlineData("version-2/log.1", null)]
    [InlineData("version-2/log.1", 0)]
    [InlineData("version-2/log.1", 32)]
    [InlineData("version-2/log.1", 32 + 40)]
    [InlineData("version-2/log.100000003", null)]
    [InlineData("version-2/log.100000003", 0)]
    [InlineData("version-2/log.100000003", 32)]
    [InlineData("version-2/log.100000003", 32 + 48)]
    public async Task A_server_with_missing_data_has_no_vote_and_keeps_the_remaining_files(string name, int? leftBytes)
    {
        using var folder = new TemporaryFolder();
        await using (var server = new ServerOnDisk(folder))
        {
            await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
            await server.SnapshotAsync(Zxid.Of(1, 1), 7);
            await server.WriteAsync(Entry(1, 3));
            await server.WriteAsync(Entry(1, 4));
        }

        // Without this snapshot, recovery needs the first log file.
        if (name == FirstLog) File.Delete(folder.At("version-2/snapshot.100000001"));
        if (leftBytes is { } bytes) using (var file = File.OpenWrite(folder.At(name))) file.SetLength(bytes);
        else File.Delete(folder.At(name));

        await using (var emptied = new ServerOnDisk(folder))
        {
            var durable = emptied.Recovered.Durable;
            Assert.Equal((false, 1, 0, Zxid.Zero),
                (durable.HasVote, durable.AcceptedEpoch, durable.CurrentEpoch, durable.History.Last));
            Assert.Contains(Directory.GetFiles(folder.At("version-2")),
                file => file.EndsWith(".incomplete", StringComparison.Ordinal));
            await emptied.WriteAsync(Entry(1, 1), new EnterEpoch(1));
        }

        await using (var filled = new ServerOnDisk(folder))
        {
            Assert.Equal((false, 1), (filled.Recovered.Durable.HasVote, filled.Recovered.Durable.CurrentEpoch));
            Assert.Equal(["1.1"], filled.History);
            await filled.WriteAsync(new GainVote());
        }
        await using var voter = new ServerOnDisk(folder);
        Assert.True(voter.Recovered.Durable.HasVote);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2")]
    public async Task The_file_initialize_gives_a_vote_to_a_server_with_an_empty_folder()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllBytesAsync(folder.At("initialize"), []);
        await using (var server = new ServerOnDisk(folder)) Assert.Equal(Durable.New, server.Recovered.Durable);
        Assert.False(File.Exists(folder.At("initialize")));
        await using var again = new ServerOnDisk(folder);
        Assert.Equal(Durable.New, again.Recovered.Durable);
    }

    [Fact]
    public async Task All_waiting_log_records_share_one_sync()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync(FirstEpoch);
        await server.WriteAsync([.. Enumerable.Range(1, 1000).Select(i => Entry(1, (uint)i))]);
        Assert.Equal([1, 1, 1, 1000], server.PersistedCounts);
    }

    [Fact]
    public async Task Recovery_removes_an_incomplete_write_from_the_end_of_the_log()
    {
        using var folder = new TemporaryFolder();
        var (durable, whole) = await WriteThreeBatchesAsync(folder);
        for (var cut = durable; cut < whole; cut++)
        {
            using var torn = folder.Copy();
            var log = await File.ReadAllBytesAsync(torn.At(FirstLog));
            log.AsSpan(cut).Clear();
            await File.WriteAllBytesAsync(torn.At(FirstLog), log);
            await using (var server = new ServerOnDisk(torn))
            {
                Assert.Equal(["1.1", "1.2", "1.3", "1.4", "1.5"], server.History.Concat(["1.5"]).Distinct());
                await server.WriteAsync(new Truncate(Zxid.Of(1, 4)), Entry(2, 1));
            }
            await using var again = new ServerOnDisk(torn);
            Assert.Equal(["1.1", "1.2", "1.3", "1.4", "2.1"], again.History);
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Recovery_reports_a_flipped_bit_in_the_log_with_file_and_offset()
    {
        using var folder = new TemporaryFolder();
        var (durable, _) = await WriteThreeBatchesAsync(folder);
        var log = await File.ReadAllBytesAsync(folder.At(FirstLog));
        using var disk = new FileDisk(folder.Path);
        for (var at = 0; at < durable; at++)
        {
            log[at] ^= (byte)(1 << (at % 8));
            await File.WriteAllBytesAsync(folder.At(FirstLog), log);
            var corrupt = Assert.Throws<CorruptFileException>(() => Recovery.Run(disk, NullLogger.Instance));
            Assert.Equal(folder.At(FirstLog), corrupt.File);
            Assert.InRange(corrupt.Offset, 0, at);
            Assert.Contains("backup", corrupt.Message, StringComparison.Ordinal);
            log[at] ^= (byte)(1 << (at % 8));
        }
    }

    [Theory]
    [InlineData("version-2/acceptedEpoch")]
    [InlineData("version-2/currentEpoch")]
    [InlineData("version-2/snapshot.100000001")]
    public async Task Recovery_reports_a_flipped_bit_in_any_other_file(string name)
    {
        using var folder = new TemporaryFolder();
        await using (var server = new ServerOnDisk(folder))
        {
            await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
            await server.SnapshotAsync(Zxid.Of(1, 1), 1, 2, 3, 4);
        }

        using var disk = new FileDisk(folder.Path);
        var bytes = await File.ReadAllBytesAsync(folder.At(name));
        for (var at = 0; at < bytes.Length; at++)
        {
            bytes[at] ^= 4;
            await File.WriteAllBytesAsync(folder.At(name), bytes);
            Assert.Equal(folder.At(name),
                Assert.Throws<CorruptFileException>(() => Recovery.Run(disk, NullLogger.Instance)).File);
            bytes[at] ^= 4;
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_flipped_bit_anywhere_in_a_data_folder_changes_nothing_or_names_the_file()
    {
        using var folder = new TemporaryFolder();
        using (var disk = new FileDisk(folder.Path))
        using (DataFolder.Lock(disk, 1, [1, 2, 3]))
        using (var note = new CommitNote(disk))
            note.Save(Zxid.Of(1, 2));
        await using (var server = new ServerOnDisk(folder))
        {
            await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
            await server.SnapshotAsync(Zxid.Of(1, 1), 1, 2, 3, 4);
            await server.WriteAsync(Entry(1, 3), new Truncate(Zxid.Of(1, 2)), new AcceptEpoch(2), Entry(2, 1));
        }
        var files = Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories).ToDictionary(
            path => Path.GetRelativePath(folder.Path, path).Replace('\\', '/'),
            path => File.ReadAllBytes(path).Take(320).ToArray());       // A log's rest is preallocated zeros.
        var right = StartOn(files, _ => { }).State;
        Assert.NotNull(right);

        Assert.Empty(
            from path in files.Keys
            from at in Enumerable.Range(0, files[path].Length)
            from bit in (int[])[0, 1 + at % 7]
            let found = StartOn(files, disk => disk.Find(path).FlipBit(at, bit))
            where found.State != right && !found.Error.Contains(path)
            select $"{path}, bit {bit} of byte {at}: {found}");
    }

    /// <summary>Returns the state of a server that may vote, or else why it may not.</summary>
    private static (string? State, string Error) StartOn(Dictionary<string, byte[]> files, Action<MemoryDisk> damage)
    {
        var (disk, logged) = (new MemoryDisk(SystemClock.Instance), new Storage.LogOnDisk.LineLogger());
        disk.CreateFolder(StorageNames.Folder);
        foreach (var (path, bytes) in files) AtomicFile.Write(disk, path, bytes);
        damage(disk);
        try
        {
            using var held = DataFolder.Lock(disk, 1, [1, 2, 3]);
            var (durable, snapshot, _) = Recovery.Run(disk, logged);
            if (!durable.HasVote) return (null, logged[0]);
            using var note = new CommitNote(disk);
            Assert.Contains(note.Zxid, (Zxid[])[Zxid.Zero, Zxid.Of(1, 2)]);
            Assert.All(durable.History.Entries, e => Assert.Equal(Entry(e.Zxid.Epoch, e.Zxid.Counter).Txn, e.Txn));
            return ($"{durable.AcceptedEpoch} {durable.CurrentEpoch} {Convert.ToHexString(snapshot!.Value.Span)} "
                + string.Join(' ', durable.History.Entries.Select(entry => entry.Zxid)), "");
        }
        catch (Exception e) when (e is CorruptFileException or UserError)
        {
            return (null, e.Message);
        }
    }

    [Fact]
    public async Task After_a_crash_an_installed_snapshot_is_complete_or_absent()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
        using var earlier = folder.Copy();
        await server.WriteAsync(new InstallSnapshot(Zxid.Of(2, 7), new(new byte[] { 5, 6 })));

        using (var before = folder.Copy())
        {
            File.Copy(earlier.At(StorageNames.LogEnd), before.At(StorageNames.LogEnd), overwrite: true);
            File.Move(before.At("version-2/snapshot.200000007"), before.At("version-2/snapshot.200000007.install.tmp"));
            await using (var kept = new ServerOnDisk(before))
            {
                Assert.Equal(["1.1", "1.2"], kept.History);
                Assert.Null(kept.Recovered.Snapshot);
                await kept.WriteAsync(Entry(1, 3));
            }
            await using var restarted = new ServerOnDisk(before);
            Assert.Equal(["1.1", "1.2", "1.3"], restarted.History);
        }

        await server.WriteAsync(Entry(2, 8));
        using var after = folder.Copy();
        await using var installed = new ServerOnDisk(after);
        Assert.Equal(Zxid.Of(2, 7), installed.Recovered.Durable.History.Base);
        Assert.Equal(["2.8"], installed.History);
        Assert.Equal([5, 6], installed.Recovered.Snapshot!.Value.ToArray());
    }

    [Fact]
    public async Task A_log_that_lost_the_record_of_its_last_installed_snapshot_counts_as_data_loss()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
        using var earlier = folder.Copy();
        await server.WriteAsync(new InstallSnapshot(Zxid.Of(1, 1), new(new byte[1])));
        using var damaged = folder.Copy();
        File.Copy(earlier.At(FirstLog), damaged.At(FirstLog), overwrite: true);

        await using var restarted = new ServerOnDisk(damaged);

        Assert.False(restarted.Recovered.Durable.HasVote);
    }

    [Fact]
    public async Task The_saved_end_of_a_removed_log_says_nothing_about_the_next_log()
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. FirstEpoch, Entry(1, 1)]);
        foreach (var name in (string[])[FirstLog, StorageNames.AcceptedEpoch, StorageNames.CurrentEpoch])
            File.Delete(folder.At(name));
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync(FirstEpoch);
        using var killed = folder.Copy();

        await using var restarted = new ServerOnDisk(killed);

        Assert.True(restarted.Recovered.Durable.HasVote);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_missing_snapshot_from_the_leader_is_noticed_after_a_power_failure(bool wasKilled)
    {
        var left = 0;
        for (var seed = 0; seed < 20; seed++)
        {
            var disk = new MemoryDisk(SystemClock.Instance) { KeepsAnySubset = true };
            disk.CreateFolder(StorageNames.Folder);
            disk.FlushFolder("");
            using var storage = new EnsembleStorage(disk, Recovery.Run(disk, NullLogger.Instance), 3, Persisted,
                SystemClock.Instance, NullLogger.Instance);
            Write[] writes = [.. FirstEpoch, new InstallSnapshot(Zxid.Of(1, 7), new(new byte[1]))];
            left = writes.Length;
            foreach (var write in writes) storage.Add(write);
            storage.Start();
            await Assert.ThrowsAsync<OperationCanceledException>(storage.RunAsync);
            if (wasKilled)
            {
                // The process has died before it saved the end, and the next one has only recovered.
                using var end = new LogEnd(disk);
                end.Save(1, LogFormat.FileHeader);
                end.Flush();
                Recovery.Run(disk, NullLogger.Instance).Log.Dispose();
            }
            disk.LosePower(new(seed));
            disk.Delete(SnapshotFile.NameOf(Zxid.Of(1, 7)));

            Assert.False(Recovery.Run(disk, NullLogger.Instance).Durable.HasVote, $"seed {seed}");
        }

        void Persisted(int count)
        {
            if ((left -= count) == 0) throw new OperationCanceledException("the power fails");
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_missing_snapshot_from_the_leader_counts_as_data_loss_unless_a_later_one_replaced_it(
        bool isReplaced)
    {
        using var folder = new TemporaryFolder();
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync(
            [.. FirstEpoch, new InstallSnapshot(Zxid.Of(1, 7), new(new byte[1])), new EnterEpoch(1)]);
        using var crashed = folder.Copy();
        await server.SnapshotAsync(Zxid.Of(1, 9), 1);
        var later = SnapshotFile.NameOf(Zxid.Of(1, 9));
        if (isReplaced) File.Copy(folder.At(later), crashed.At(later));
        File.Delete(crashed.At(SnapshotFile.NameOf(Zxid.Of(1, 7))));

        await using var restarted = new ServerOnDisk(crashed);

        var found = restarted.Recovered.Durable;
        Assert.Equal((isReplaced, isReplaced ? Zxid.Of(1, 9) : Zxid.Zero), (found.HasVote, found.History.Last));
    }

    [Fact]
    public async Task Old_snapshots_and_the_logs_that_only_they_need_are_deleted()
    {
        using var folder = new TemporaryFolder();
        await using (var server = new ServerOnDisk(folder))
        {
            await server.WriteAsync(FirstEpoch);
            for (uint i = 1; i <= 6; i++)
            {
                await server.WriteAsync(Entry(1, 2 * i - 1), Entry(1, 2 * i));
                await server.SnapshotAsync(Zxid.Of(1, 2 * i - 1), (byte)i);
            }
            await server.WriteAsync(Entry(1, 13));
        }

        var names = Directory.GetFiles(folder.At("version-2")).Select(Path.GetFileName).Order(StringComparer.Ordinal);
        Assert.Equal(
            [
                "acceptedEpoch", "currentEpoch",
                "log.100000007", "log.100000009", "log.10000000b", "log.10000000d", "logEnd",
                "snapshot.100000007", "snapshot.100000009", "snapshot.10000000b",
            ],
            names);
        await using var again = new ServerOnDisk(folder);
        Assert.Equal(["1.12", "1.13"], again.History);
        Assert.Equal([6], again.Recovered.Snapshot!.Value.ToArray());
    }

    [Fact]
    public void A_server_refuses_a_folder_that_is_in_use_or_belongs_to_another_server()
    {
        using var folder = new TemporaryFolder();
        using var disk = new FileDisk(folder.Path);
        using (DataFolder.Lock(disk, 1, [1, 2, 3]))
            Assert.Contains($"in use by process {Environment.ProcessId}",
                Assert.Throws<UserError>(() => DataFolder.Lock(disk, 1, [1, 2, 3])).Message, StringComparison.Ordinal);
        Assert.Contains("holds the data of server 1, and this is server 2",
            Assert.Throws<UserError>(() => DataFolder.Lock(disk, 2, [1, 2, 3])).Message, StringComparison.Ordinal);
        Assert.Contains("ensemble of servers 1,2,3",
            Assert.Throws<UserError>(() => DataFolder.Lock(disk, 1, [1, 2])).Message, StringComparison.Ordinal);
        using var again = DataFolder.Lock(disk, 1, [1, 2, 3]);
    }

    /// <summary>Writes three batches of transactions to the log. Returns the log's length after the second batch and
    /// after the third.</summary>
    private static async Task<(int Durable, int Whole)> WriteThreeBatchesAsync(TemporaryFolder folder)
    {
        await using var server = new ServerOnDisk(folder);
        await server.WriteAsync([.. FirstEpoch, Entry(1, 1), Entry(1, 2)]);
        await server.WriteAsync(Entry(1, 3), Entry(1, 4));
        var durable = LogLength(folder);
        using var earlier = folder.Copy();
        var end = await File.ReadAllBytesAsync(earlier.At("version-2/logEnd"));
        await server.WriteAsync(Entry(1, 5));
        var whole = LogLength(folder);
        using var crashed = folder.Copy();
        await server.DisposeAsync();
        File.Copy(crashed.At(FirstLog), folder.At(FirstLog), overwrite: true);
        // Restore the old end marker, as if the sync of the third batch had never completed.
        await File.WriteAllBytesAsync(folder.At("version-2/logEnd"), end);
        return (durable, whole);
    }

    private static int LogLength(TemporaryFolder folder)
    {
        using var disk = new FileDisk(folder.Path);
        return (int)LogContent.Read(disk, FirstLog, isLast: true).End;
    }
}
