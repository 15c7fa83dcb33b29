using System.Text;
using Reference.Broker.Partitions;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Batches;
using Reference.Wire.Protocol;
using static Reference.Integration.Partitions.BrokersOnLoopback;

namespace Reference.Integration.Partitions;

/// <summary>Broker 3 is away while the others compact a log, whose segments have two batches each.</summary>
[Trait("Rule", "REPL-FORGET-1")]
public sealed class ReturningReplicas : IAsyncLifetime
{
    private const string Abort = "ABORT", Commit = "COMMIT";

    private static readonly PartitionId T0 = new("t", 0);
    private static readonly int[] Replicas = [1, 2, 3], Others = [1, 2];

    private readonly BrokersOnLoopback _all = new()
    {
        Adjust = s => s with { LogCleanerBackoffMs = 10, ReplicaFetchMaxBytes = 100 },
        TopicOverrides =
        {
            ["cleanup.policy"] = "compact",
            ["segment.bytes"] = "170",
            ["min.cleanable.dirty.ratio"] = "0",
            ["delete.retention.ms"] = "0",
        },
    };

    private int _epoch, _sequence, _fillers;

    public async ValueTask InitializeAsync()
    {
        foreach (var id in Replicas) _all.Start(id);
        await _all.SetLeader(T0, leader: 1, _epoch, Replicas, Replicas);
    }

    public ValueTask DisposeAsync() => _all.DisposeAsync();

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_key_stays_deleted_on_a_replica_that_has_missed_its_tombstone(bool othersRestart)
    {
        await Write("gone", "value");
        await Leave();
        await Write("gone", null);
        await FillUntil(() => Others.All(id => !KeysOf(id).Contains("gone")));
        foreach (var id in othersRestart ? Others : [])
        {
            await _all.StopAsync(id, cleanly: true);
            _all.Start(id);
        }

        await Return();

        Assert.DoesNotContain("gone", KeysOf(3));
        Assert.Equal(KeysOf(1), KeysOf(3));
    }

    [Fact]
    public async Task A_replica_that_has_missed_an_ABORT_marker_does_not_commit_its_record_with_the_next_transaction()
    {
        await WriteInTransaction("aborted");
        await Write("plain", "value");      // The marker mustn't be the last batch of a segment, which stays.
        await Leave();
        await End(commit: false);
        // A producer's last five batches stay, and so does the marker that follows one of them.
        for (var n = 0; n < 5; n++) await WriteInTransaction($"committed {n}");
        await End(commit: true);
        await FillUntil(() => !KeysOf(1).Contains(Abort));

        await Return();

        Assert.Equal(KeysOf(1), KeysOf(3));
        Assert.DoesNotContain("aborted", KeysOf(3));
    }

    [Fact]
    public async Task A_replica_keeps_its_log_if_compaction_has_only_replaced_values()
    {
        await Write("key", "first");
        await Leave();
        await Write("key", "second");
        await Write("key", "third");
        await FillUntil(() => KeysOf(1).Count(key => key == "key") == 1);

        await Return();

        var returned = _all.Brokers[3];
        Assert.False(returned.ReadInLoop(T0, _ => returned.Logged.Any(line => line.Contains("copies the leader's"))));
    }

    [Fact, Trait("Rule", "LOG-COMPACT-4")]
    public async Task A_leader_that_has_copied_a_compacted_log_knows_where_each_leader_epoch_ends()
    {
        foreach (var key in (string[])["a", "b", "key"]) await Write(key, "first");
        await Until(() => _all.Brokers[3].ReadInLoop(T0, p => p.State.HighWatermark) == 3);
        await Leave();
        await Write("key", "second");
        await FillUntil(() => KeysOf(1).Count(key => key == "key") == 1);
        await _all.StopAsync(2, cleanly: true);
        Directory.Delete(_all.FolderOf(2), recursive: true);
        _all.Start(2);
        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);
        await Until(() => _all.StateOf(T0).Isr.Count == 2);

        _all.Start(3);
        await _all.SetLeader(T0, leader: 2, ++_epoch, Others, Replicas);

        await Until(() => _all.StateOf(T0).Isr.Count == 3);
        var returned = _all.Brokers[3];
        Assert.False(returned.ReadInLoop(T0, _ => returned.Logged.Any(line => line.Contains("aside"))));
    }

    [Theory, InlineData("compact"), InlineData("delete")]
    public async Task A_replica_keeps_the_only_copy_of_what_its_leader_has_lost(string policy)
    {
        _all.Adjust = s => s with { LogCleanerEnable = false, MinInsyncReplicas = 1 };
        foreach (var id in Replicas) await _all.StopAsync(id, cleanly: true);
        _all.TopicOverrides["cleanup.policy"] = policy;
        foreach (var id in Replicas) _all.Start(id);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Replicas, Replicas);
        for (var n = 0; n < 8; n++)
        {
            if (n == 4) await Leave();
            await Write($"key {n}", "value");
        }
        foreach (var id in Others) await _all.StopAsync(id, cleanly: true);
        foreach (var offset in (int[])[2, 4]) File.Delete($"{_all.FolderOf(1)}/t-0/{offset:D20}.log");
        _all.Start(1);
        _all.Start(3);

        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);

        await Until(() => _all.StateOf(T0).Isr.Count == 2);
        Assert.Contains("key 3", KeysOf(3));
    }

    private async Task Leave()
    {
        await _all.StopAsync(3, cleanly: true);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Others, Replicas);
    }

    private async Task Return()
    {
        _all.Start(3);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Others, Replicas);
        await Until(() => _all.StateOf(T0).Isr.Count == 3);
    }

    /// <summary>Closes segments with records of new keys, so that compactions follow.</summary>
    private async Task FillUntil(Func<bool> holds)
    {
        while (!holds())
        {
            Assert.True(_fillers < 100, "compaction hasn't removed it");
            var end = await Write($"filler {_fillers++}", "");
            await Until(() => Others.All(id => _all.Brokers[id].ReadInLoop(T0, p => p.Log.DirtyFrom) >= end - 1));
        }
    }

    private Task<long> Write(string key, string? value) =>
        Produce(LogCompactionTests.Keyed(0, Compression.None, (key, value)));

    private Task<long> WriteInTransaction(string key) => Produce(TransactionLogTests.Records(7, _sequence++, key));

    private async Task<long> Produce(byte[] batch)
    {
        var request = ReplicationTests.Request(T0, -1, batch);
        request.TransactionalId = "tx";
        var result = (await _all.Brokers[1].Partitions.Produce(request, default)).Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.None, result.Error);
        return result.BaseOffset;
    }

    private async Task End(bool commit)
    {
        var done = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        var host = _all.Brokers[1].Partitions;
        host.Post(new InternalMarker(host, T0, 7, 0, commit, 1, 60_000, done.SetResult));
        Assert.Equal(ErrorCode.None, await done.Task);
    }

    /// <summary>Returns the keys and markers in a broker's log.</summary>
    private List<string> KeysOf(int broker)
    {
        List<string> keys = [];
        var bytes = _all.Brokers[broker].ReadInLoop(T0, p => LogOnDisk.ReadAll(p.Log, p.Log.StartOffset));
        for (var rest = bytes.AsSpan(); !rest.IsEmpty; rest = rest[new RecordBatch(rest).Size..])
        {
            var batch = new RecordBatch(rest);
            for (var record = new RecordReader(batch, batch.Records); record.MoveNext();)
                keys.Add(!batch.IsControl ? Encoding.UTF8.GetString(record.Key) : record.Key[^1] == 0 ? Abort : Commit);
        }
        return keys;
    }
}
