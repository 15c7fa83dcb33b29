using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

/// <summary>Tests the copy of a log in another directory, and kills the broker while the copy replaces the log.
/// </summary>
public sealed class InterruptedMoves : LogOnDisk
{
    private static readonly PartitionId T = new("t", 0);
    private static readonly TopicUuid Id = new(3, 4);

    private LogFolders OpenFolders(params IDisk[] disks) =>
        LogFolders.Open([.. disks.Select(disk => new FolderSurvey(disk))], Clock, _ => Small, "one", Logged, []);

    /// <summary>Writes an aborted transaction over several segments, and deletes its first records.</summary>
    private static PartitionLog Fill(LogFolders folders)
    {
        var log = folders.Create(T, Small, isNew: true);
        log.AssignTopicId(Id);
        log.Epochs.Assign(0, 0);
        for (var offset = 0; offset <= 100; offset++)
        {
            var batch = offset < 100
                ? TransactionLogTests.Records(7, offset, "k")
                : ControlBatch.Of(ProducerBatch.Marker(7, 0, commits: false, 1), 1000);
            RecordBatch.SetOffsetAndEpoch(batch, offset, 0);
            log.Append(batch);
        }
        log.RaiseStart(40);
        log.UpdateLedger();
        return log;
    }

    [Fact, Trait("Rule", "LOG-MOVE-2")]
    public async Task A_crash_at_any_step_of_a_move_between_log_directories_leaves_one_complete_log()
    {
        var homes = new List<string>();
        for (var (steps, isDone) = (0, false); !isDone; steps++)
        {
            using FileDisk a = new(FullPath($"{steps}/a")), b = new(FullPath($"{steps}/b"));
            FaultyDisk from = new(a), to = new(b);
            var folders = OpenFolders(from, to);
            var log = Fill(folders);
            var expected = ReadAll(log, 40);
            await folders.All[0].CheckpointLogsAsync();
            var future = folders.All[1].CreateFuture(T, Small);
            while (future.CopyFrom(log, 500, highWatermark: 101) > 0) { }

            var left = steps;
            from.BeforeFolderFlush = to.BeforeFolderFlush = () => ObjectDisposedException.ThrowIf(left-- == 0, this);
            isDone = Record.Exception(() =>
            {
                future.Log.CompleteAsCopyOf(log);
                future.Target.Prepare(future, 101);
                folders.All[0].DeleteFiles(future.Target.Adopt(future, folders.All[0], 101));
                future.Target.Install(T, future.Target.Reopen(future.Log));
            }) is not ObjectDisposedException;
            future.Log.Dispose();
            foreach (var folder in folders.All) folder.Abandon();

            var again = OpenFolders(a, b);
            var found = Assert.Single(again.Logs).Value;
            Assert.Empty(again.Lost.Partitions);
            Assert.Equal((40, Id), (found.StartOffset, found.TopicId));
            Assert.Equal(expected, ReadAll(found, 40));
            Assert.Equal(100, Assert.Single(found.Transactions.AbortedIn(40, 41)).LastOffset);
            Assert.Single(Directory.GetDirectories(a.Root).Concat(Directory.GetDirectories(b.Root)));
            homes.Add(again.HomeOf(T) == again.All[1] ? "moved" : $"{again.Interrupted.Count} to repeat");
            foreach (var folder in again.All) folder.Abandon();
        }
        Assert.Equal(["1 to repeat", "moved"], homes.Distinct());
    }

    [Fact, Trait("Rule", "LOG-MOVE-1")]
    public void A_copy_follows_truncation_and_retention()
    {
        using FileDisk a = new(FullPath("a")), b = new(FullPath("b"));
        var folders = OpenFolders(a, b);
        var log = Fill(folders);
        var future = folders.All[1].CreateFuture(T, Small);
        future.CopyFrom(log, 200, 0);
        log.RaiseStart(70);
        while (future.CopyFrom(log, 500, 0) > 0) { }
        log.TruncateTo(100);
        future.NoteTruncation(100);
        log.Epochs.Assign(1, 100);
        log.Append(Batches.Of(100, 1, 1000, "instead of the marker"));
        Assert.False(future.IsLevelWith(log));

        future.CopyFrom(log, 500, 0);
        Assert.True(future.IsLevelWith(log));
        Assert.Equal(ReadAll(log, 70), ReadAll(future.Log, 70));
        future.Target.DeleteFiles(future.SetAside());
        Assert.Empty(Directory.GetDirectories(b.Root));
        foreach (var folder in folders.All) folder.Abandon();
    }

    [Fact, Trait("Rule", "LOG-MOVE-1")]
    public void A_copy_keeps_no_transaction_open_whose_marker_retention_has_deleted_after_a_truncation()
    {
        using FileDisk a = new(FullPath("a")), b = new(FullPath("b"));
        var folders = OpenFolders(a, b);
        var log = Fill(folders);
        var future = folders.All[1].CreateFuture(T, Small);
        while (future.CopyFrom(log, 500, 0) > 0) { }
        log.TruncateTo(90);
        future.NoteTruncation(90);
        var marker = ControlBatch.Of(ProducerBatch.Marker(7, 0, commits: true, 1), 1000);
        RecordBatch.SetOffsetAndEpoch(marker, 90, 0);
        log.Append(marker);
        log.Append(Batches.Of(91, 0, 1000, "after the marker"));
        log.RaiseStart(91);

        while (future.CopyFrom(log, 500, 92) > 0) { }

        Assert.Equal(ReadAll(log, 91), ReadAll(future.Log, 91));
        Assert.Empty(future.Log.Transactions.Open);
        future.Log.Dispose();
        foreach (var folder in folders.All) folder.Abandon();
    }
}
