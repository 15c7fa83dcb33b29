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
        if (othersRestart) await Restart(Others);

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

    [Fact, Trait("Rule", "LOG-COMPACT-10")]
    public async Task A_key_stays_deleted_after_the_policy_changes_to_delete_and_a_copied_log_leads()
    {
        await Write("gone", "value");
        await Leave();
        await Write("gone", null);
        await FillUntil(() => Others.All(id => !KeysOf(id).Contains("gone")));
        await _all.StopAsync(2, cleanly: true);
        Directory.Delete(_all.FolderOf(2), recursive: true);
        _all.Adjust = s => s with { LogCleanerEnable = false };
        _all.Start(2);
        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);
        await Until(() => _all.StateOf(T0).Isr.Count == 2);
        _all.TopicOverrides["cleanup.policy"] = "delete";
        await Restart(Others);

        _all.Start(3);
        await _all.SetLeader(T0, leader: 2, ++_epoch, Others, Replicas);

        await Until(() => _all.StateOf(T0).Isr.Count == 3);
        Assert.DoesNotContain("gone", KeysOf(3));
    }

    [Fact, Trait("Rule", "REPL-TRUNC-7")]
    public async Task The_only_copy_of_lost_records_stays_in_an_uncompacted_log_and_is_set_aside_by_a_later_copy_anew()
    {
        await LoseSegmentsOfLeader("delete");
        await Return();
        Assert.Contains("key 3", KeysOf(3));

        await Leave();
        _all.TopicOverrides["cleanup.policy"] = "compact";
        _all.Adjust = s => s with { LogCleanerBackoffMs = 10, MinInsyncReplicas = 1 };
        await Restart(Others);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Others, Replicas);
        await Write("key 0", null);
        await FillUntil(() => !KeysOf(1).Contains("key 0"));
        await Return();

        Assert.Equal(["key 2", "key 3"], KeysSetAsideBy(3));
    }

    [Theory, InlineData(1, false), InlineData(1, true), InlineData(2, false), InlineData(2, true)]
    [Trait("Rule", "REPL-TRUNC-7"), Trait("Rule", "LOG-COMPACT-10")]
    public async Task A_replica_that_copies_anew_sets_aside_what_the_others_have_lost(int leader, bool othersRestart)
    {
        await LoseSegmentsOfLeader("compact");
        if (othersRestart) await Restart(Others);

        await Return(leader);

        Assert.Equal(KeysOf(leader), KeysOf(3));
        Assert.Equal(["key 2", "key 3"], KeysSetAsideBy(3));
        Assert.Empty(SetAsideBy(2));
        Assert.All(Replicas, id => Assert.Equal(new(2, 6), _all.Brokers[id].ReadInLoop(T0, p => p.Log.Gaps.Lost)));
    }

    [Fact, Trait("Rule", "REPL-TRUNC-7")]
    public async Task A_replica_that_has_copied_a_loss_sets_nothing_aside_when_it_copies_anew()
    {
        await LoseSegmentsOfLeader("compact");
        await _all.StopAsync(2, cleanly: true);
        _all.Adjust = s => s with { LogCleanerBackoffMs = 10, MinInsyncReplicas = 1 };
        await Restart(1);
        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);
        await Write("key 0", null);
        await FillUntil(() => !KeysOf(1).Contains("key 0"), compacting: [1]);

        _all.Start(2);
        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);

        await Until(() => _all.StateOf(T0).Isr.Count == 2);
        Assert.DoesNotContain("key 0", KeysOf(2));
        Assert.Empty(SetAsideBy(2));
    }

    /// <summary>Broker 3 leaves with the keys 0 to 3. Broker 1 loses the keys 2 to 5, and broker 2 its disk.</summary>
    private async Task LoseSegmentsOfLeader(string policy)
    {
        _all.Adjust = s => s with { LogCleanerEnable = false, MinInsyncReplicas = 1 };
        _all.TopicOverrides["cleanup.policy"] = policy;
        await Restart(Replicas);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Replicas, Replicas);
        for (var n = 0; n < 8; n++)
        {
            if (n == 4) await Leave();
            await Write($"key {n}", "value");
        }
        foreach (var id in Others) await _all.StopAsync(id, cleanly: true);
        foreach (var offset in (int[])[2, 4]) File.Delete($"{_all.FolderOf(1)}/t-0/{offset:D20}.log");
        Directory.Delete(_all.FolderOf(2), recursive: true);
        foreach (var id in Others) _all.Start(id);
        await _all.SetLeader(T0, leader: 1, ++_epoch, isr: [1], Replicas);
        await Until(() => _all.StateOf(T0).Isr.Count == 2);
    }

    private async Task Restart(params int[] brokers)
    {
        foreach (var id in brokers) await _all.StopAsync(id, cleanly: true);
        foreach (var id in brokers) _all.Start(id);
    }

    private string[] SetAsideBy(int broker) => Directory.GetFiles(_all.FolderOf(broker), "*.set-aside");

    private IEnumerable<string> KeysSetAsideBy(int broker) =>
        SetAsideBy(broker).SelectMany(file => KeysIn(File.ReadAllBytes(file))).Order();

    private async Task Leave()
    {
        await _all.StopAsync(3, cleanly: true);
        await _all.SetLeader(T0, leader: 1, ++_epoch, Others, Replicas);
    }

    private async Task Return(int leader = 1)
    {
        _all.Start(3);
        await _all.SetLeader(T0, leader, ++_epoch, Others, Replicas);
        await Until(() => _all.StateOf(T0).Isr.Count == 3);
    }

    /// <summary>Closes segments with records of new keys, so that compactions follow.</summary>
    private async Task FillUntil(Func<bool> holds, int[]? compacting = null)
    {
        while (!holds())
        {
            Assert.True(_fillers < 100, "compaction hasn't removed it");
            var end = await Write($"filler {_fillers++}", "");
            await Until(() => (compacting ?? Others)
                .All(id => _all.Brokers[id].ReadInLoop(T0, p => p.Log.DirtyFrom) >= end - 1));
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
    private List<string> KeysOf(int broker) =>
        KeysIn(_all.Brokers[broker].ReadInLoop(T0, p => LogOnDisk.ReadAll(p.Log, p.Log.StartOffset)));

    private static List<string> KeysIn(byte[] bytes)
    {
        List<string> keys = [];
        for (var rest = bytes.AsSpan(); !rest.IsEmpty; rest = rest[new RecordBatch(rest).Size..])
        {
            var batch = new RecordBatch(rest);
            for (var record = new RecordReader(batch, batch.Records); record.MoveNext();)
                keys.Add(!batch.IsControl ? Encoding.UTF8.GetString(record.Key) : record.Key[^1] == 0 ? Abort : Commit);
        }
        return keys;
    }
}
