using Reference.Chaos;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Deterministic.Scheduling;
using Reference.Replication.Groups;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Deterministic.Runs;

/// <summary>The kinds of writes that a <see cref="RecoveryDrill"/> checks.</summary>
internal enum WriteKind { Record, Transaction, Commit, Znode }

/// <summary>A write that the cluster has acknowledged to a client.</summary>
/// <param name="Number">The written value, which is unique for each client operation.</param>
/// <param name="AtUs">The simulated time of the acknowledgement, in microseconds.</param>
internal sealed record AcknowledgedWrite(WriteKind Kind, long Number, long AtUs, int Partition, long Offset);

/// <summary>The clients of a <see cref="RecoveryDrill"/>. They write records, transactions, offset commits and znodes,
/// and remember which writes were acknowledged.</summary>
internal sealed class RecoveryDrillClients(ClusterAccess access, Random random)
{
    /// <summary>The name of the topic, the group and the transactional id.</summary>
    public const string Name = "drill";

    public const int Partitions = 3;

    private const int TransactionMs = 3000, TimeoutMs = 3000, MaxPauseMs = 400, PaddingBytes = 1000;
    private const sbyte TransactionKey = 1;

    private readonly List<Task> _running = [];
    private bool _isStopping;
    private long _last;

    /// <summary>The acknowledged writes that the cluster must not lose.</summary>
    public List<AcknowledgedWrite> Acknowledged { get; } = [];

    public List<WriteKind> Running { get; } = [];

    public static string PathOf(long number) => $"/{Name}-{number}";

    /// <summary>Starts the writers that aren't running yet, with new connections and sessions.</summary>
    public void Start()
    {
        foreach (var kind in Enum.GetValues<WriteKind>().Except(Running).ToList())
        {
            if (access.Brokers.Count == 0 && kind != WriteKind.Znode) continue;
            var run = RunAsync(kind);
            Running.Add(kind);
            _running.Add(run);
            Process.Running.Start(() => run);
        }
    }

    public async Task StopAsync()
    {
        _isStopping = true;
        await Substitutes.ForTask.WhenAll(_running);
        _running.Clear();
        Running.Clear();
        _isStopping = false;
    }

    /// <summary>Stops expecting the writes that a backup from the given time may lack. That includes the last
    /// transaction before the backup, because its markers are written after the acknowledgement.</summary>
    public void ForgetSince(long us, Func<WriteKind, bool> isRestored)
    {
        var last = Acknowledged.FindLast(write => write.Kind == WriteKind.Transaction && write.AtUs < us);
        Acknowledged.RemoveAll(write => isRestored(write.Kind) && (write.AtUs >= us || write.Number == last?.Number));
    }

    private async Task RunAsync(WriteKind kind)
    {
        while (!_isStopping)
        {
            using var cluster = access.NewKafkaClient();
            try
            {
                await (kind switch
                {
                    WriteKind.Record => ProduceAsync(cluster),
                    WriteKind.Transaction => TransactAsync(cluster),
                    WriteKind.Commit => CommitAsync(cluster),
                    _ => CreateZnodesAsync(),
                });
            }
            catch (Exception e) when (e is IOException or KafkaException or ZooKeeperException or TimeoutException)
            {
                await PauseAsync();
            }
        }
    }

    /// <summary>Sends each record with a new idempotent producer. If a producer id is reused after a restore, the
    /// broker drops the record as a duplicate, and the check finds it missing.</summary>
    private async Task ProduceAsync(ClusterClient cluster)
    {
        for (; !_isStopping; await PauseAsync())
        {
            using var producer = new Producer(cluster, new() { Idempotent = true, RetryBackoffMs = MaxPauseMs });
            var (number, partition) = (++_last, random.Next(Partitions));
            var sent = await cluster.WithTimeout(producer.SendAsync(Name, null, ValueOf(number), partition), TimeoutMs);
            if (sent.Error == ErrorCode.None) Note(WriteKind.Record, number, partition, sent.Offset);
        }
    }

    /// <summary>Commits a few transactions in one producer epoch, like an application that is often restarted.
    /// </summary>
    private async Task TransactAsync(ClusterClient cluster)
    {
        await cluster.RefreshAsync([Name]);
        var found = await Ask(random.Next(Plan.PerKind) + 1, Apis.FindCoordinator,
            new() { Key = Name, KeyType = TransactionKey }, response => response.Error);
        var granted = await Ask(found.NodeId, Apis.InitProducerId,
            new() { TransactionalId = Name, TransactionTimeoutMs = TransactionMs }, response => response.Error);
        var (id, epoch) = (granted.ProducerId, granted.ProducerEpoch);
        for (var (sequence, count) = (0, random.Next(1, 4)); sequence < count && !_isStopping; sequence++)
        {
            int[] all = [.. Enumerable.Range(0, Partitions)];
            await Ask(found.NodeId, Apis.AddPartitionsToTxn, new()
            {
                TransactionalId = Name,
                ProducerId = id,
                ProducerEpoch = epoch,
                Topics = [new() { Name = Name, Partitions = all }],
            }, response => response.Topics[0].Partitions[0].Error);
            var (number, offsets) = (++_last, new long[Partitions]);
            foreach (var partition in all) offsets[partition] = await AppendAsync(partition, sequence, number);
            await PauseAsync();
            await Ask(found.NodeId, Apis.EndTxn,
                new() { TransactionalId = Name, ProducerId = id, ProducerEpoch = epoch, Committed = true },
                response => response.Error);
            foreach (var partition in all) Note(WriteKind.Transaction, number, partition, offsets[partition]);
            await PauseAsync();
        }

        async Task<long> AppendAsync(int partition, int sequence, long number)
        {
            using var batch = new BatchBuilder(2 * PaddingBytes);
            batch.Add(hasKey: false, [], hasValue: true, ValueOf(number), access.Clock.WallMs);
            var records = new Records(batch.SealTransactional(Compression.None, new(id, epoch, sequence)).ToArray());
            return (await Ask(cluster.LeaderOf(Name, partition), Apis.Produce, new()
            {
                TransactionalId = Name,
                Acks = -1,
                TimeoutMs = TimeoutMs,
                Topics = [new() { Name = Name, Partitions = [new() { Index = partition, Records = records }] }],
            }, response => response.Topics[0].Partitions[0].Error)).Topics[0].Partitions[0].BaseOffset;
        }

        async Task<TResponse> Ask<TRequest, TResponse>(
            int broker, Api<TRequest, TResponse> api, TRequest request, Func<TResponse, ErrorCode> errorOf)
            where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
        {
            var response = await cluster.AskOnceAsync(broker, api, request, TimeoutMs);
            AdminClient.ThrowIfError(errorOf(response), "a transaction");
            return response;
        }
    }

    private async Task CommitAsync(ClusterClient cluster)
    {
        for (var admin = new AdminClient(cluster, TimeoutMs); !_isStopping; await PauseAsync())
        {
            var number = ++_last;
            await admin.CommitOffsetsAsync(Name, new Dictionary<TopicPartition, long> { [new(Name, 0)] = number });
            Note(WriteKind.Commit, number);
        }
    }

    private async Task CreateZnodesAsync()
    {
        await using var client = access.NewZooKeeperClient();
        for (; !_isStopping; await PauseAsync())
        {
            var number = ++_last;
            await client.CreateAsync(PathOf(number), Coordination.Blob.None);
            Note(WriteKind.Znode, number);
        }
    }

    /// <summary>Returns a record value, padded so that a log segment fills within seconds.</summary>
    private static byte[] ValueOf(long number) =>
        [.. BitConverter.GetBytes(number), .. Enumerable.Repeat((byte)'x', PaddingBytes)];

    private void Note(WriteKind kind, long number, int partition = -1, long offset = -1) =>
        Acknowledged.Add(new(kind, number, Process.Running.Scheduler.NowUs, partition, offset));

    private Task PauseAsync() => Process.Running.Sleep(random.Next(MaxPauseMs * 1000));
}
