using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Runs several brokers in the process of the tests. The test itself plays the role of the
/// controller.</summary>
internal sealed class BrokersOnLoopback : IAsyncDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("brokers-").FullName;
    private readonly SortedDictionary<int, OneBroker> _brokers = [];
    private readonly Dictionary<PartitionId, PartitionState> _states = [];

    public IReadOnlyDictionary<int, OneBroker> Brokers => _brokers;

    public Func<BrokerSettings, BrokerSettings> Adjust { get; set; } = settings => settings;

    /// <summary>The clock of the partitions' timers.</summary>
    public IClock Clock { get; init; } = SystemClock.Instance;

    /// <summary>The clocks of brokers that don't use <see cref="Clock"/>.</summary>
    public Dictionary<int, IClock> OwnClocks { get; } = [];

    /// <summary>The id that Metadata gives each topic.</summary>
    public Guid TopicId { get; set; }

    public SortedDictionary<string, string> TopicOverrides { get; } = [];

    /// <summary>Whether to simulate a full disk whenever a broker writes a compacted segment.</summary>
    public bool HasNoRoomToCompact { get; set; }

    /// <summary>The brokers that find their disk full when they start.</summary>
    public HashSet<int> FullDisks { get; } = [];

    /// <summary>Brokers hold back their background log flushes until this task completes. Set this property before
    /// starting the brokers.</summary>
    public Task BackgroundFlushesWaitFor { get; set; } = Task.CompletedTask;

    /// <summary>The error with which connecting to a broker fails if that broker isn't running.</summary>
    public Func<BrokerId, Exception> UnknownBroker { get; init; } = id => new IOException($"broker {id} isn't known");

    /// <summary>If set, each broker has a second log folder, and calls this with its id before it uses a file there.
    /// </summary>
    public Action<int, string, string>? BeforeUseOfSecondFolder { get; init; }

    /// <summary>Runs before any broker uses a file in its first log folder.</summary>
    public Action<string, string> BeforeUseOfFirstFolder { get; init; } = (_, _) => { };

    public string FolderOf(int id) => Path.Combine(_root, $"{id}");

    public OneBroker Start(int id)
    {
        var settings = Adjust(new()
        {
            BrokerId = id,
            Listener = ("127.0.0.1", 0),
            Advertised = ("127.0.0.1", 0),
            LogDir = FolderOf(id),
            ZooKeeperConnect = "",
            MinInsyncReplicas = 2,
        });
        return _brokers[id] = new(this, settings);
    }

    public async Task StopAsync(int id, bool cleanly)
    {
        var broker = _brokers[id];
        _brokers.Remove(id);
        await broker.StopAsync(cleanly);
    }

    public PartitionState StateOf(PartitionId id)
    {
        lock (_states) return _states[id];
    }

    /// <summary>Plays the controller's part in a leader change. Saves the partition's new leader and ISR in memory, and
    /// sends a LeaderAndIsr request to each running broker that has a replica. Returns each broker's error
    /// code.</summary>
    public async Task<Dictionary<int, ErrorCode>> SetLeader(
        PartitionId id, int leader, int epoch, int[] isr, int[] replicas)
    {
        lock (_states)
        {
            var version = _states.TryGetValue(id, out var before) ? before.Version + 1 : 0;
            _states[id] = new(
                new(leader), new(epoch), BrokerSet.Of(isr.Select(b => new BrokerId(b))), BrokerSet.Empty, 1, version);
        }
        var errors = new Dictionary<int, ErrorCode>();
        foreach (var broker in replicas.Where(_brokers.ContainsKey))
        {
            var answer = await _brokers[broker].Partitions.LeaderAndIsr(new()
            {
                Topics =
                [
                    new()
                    {
                        Name = id.Topic,
                        Partitions =
                        [
                            new()
                            {
                                Index = id.Partition,
                                ControllerEpoch = 1,
                                Leader = leader,
                                LeaderEpoch = epoch,
                                Isr = isr,
                                Replicas = replicas,
                                ZkVersion = StateOf(id).Version,
                            },
                        ],
                    },
                ],
            });
            errors[broker] = answer.Partitions[0].Error;
        }
        return errors;
    }

    public Task<KafkaConnection> Connect(int id) =>
        KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", _brokers[id].Port, "test", default);

    public async ValueTask DisposeAsync()
    {
        foreach (var id in _brokers.Keys.ToArray()) await StopAsync(id, cleanly: true);
        Directory.Delete(_root, recursive: true);
    }

    /// <summary>Waits until a condition is true. The test fails if this takes more than 60 s.</summary>
    public static async Task Until(Func<bool> holds)
    {
        var deadline = DateTime.UtcNow.AddSeconds(60);
        while (!holds())
        {
            Assert.True(DateTime.UtcNow < deadline, "the condition wasn't true within 60 s");
            await Task.Delay(5);
        }
    }

    /// <summary>The offsets and the size of a partition's log at one moment.</summary>
    internal sealed record LogSummary(long StartOffset, long EndOffset, long RecoveryPoint, long Size,
        IReadOnlyList<SegmentShape> Shapes);

    internal sealed class OneBroker : ICluster, IRequestHandler
    {
        private readonly BrokersOnLoopback _all;
        private readonly BrokerSettings _settings;
        private readonly FileDisk _disk;
        private readonly FileDisk? _second;
        private readonly KafkaServer _server;
        private readonly Task _serving;

        public OneBroker(BrokersOnLoopback all, BrokerSettings settings)
        {
            (_all, _settings) = (all, settings);
            _disk = new(settings.LogDir);
            var disk = new FaultyDisk(_disk)
            {
                HasNoRoom = path =>
                    all.HasNoRoomToCompact && path.EndsWith(LogCompaction.Suffix, StringComparison.Ordinal),
                BackgroundFlushesWaitFor = all.BackgroundFlushesWaitFor,
                BeforeUse = all.BeforeUseOfFirstFolder,
            };
            List<FolderSurvey> found = [new(new WatchedDisk(disk))];
            if (all.BeforeUseOfSecondFolder is { } before)
            {
                _second = new(Directory.CreateDirectory(settings.LogDir + "-second").FullName);
                var second = new FaultyDisk(_second) { BeforeUse = (verb, path) => before(Self.Value, verb, path) };
                found.Add(new(new WatchedDisk(second)));
            }
            var folders = LogFolders.Open(found, all.OwnClocks.GetValueOrDefault(Self.Value, SystemClock.Instance),
                topic => LogSettings.Of(ConfigOf(topic)), "this boot", Logged, []);
            Folder = folders.All[0];
            if (all.FullDisks.Contains(Self.Value))
                Folder.Reserve = new(new FaultyDisk(_disk) { Space = (1 << 20, 0) });
            var clock = all.OwnClocks.GetValueOrDefault(settings.BrokerId, all.Clock);
            Partitions = new(settings, folders, this, clock, Logged, (_, _) => [], null);
            var memory = new ClientMemory(256 * 1024 * 1024, "the limit", SystemClock.Instance, Logged);
            _server =
                new(TcpNetwork.Instance, this, 100 * 1024 * 1024, maxIdleMs: -1, memory, SystemClock.Instance, Logged);
            Port = _server.Listen(new(IPAddress.Loopback, 0)).Port;
            _serving = _server.RunAsync();
        }

        public int Port { get; }

        public LogFolder Folder { get; }

        public LogOnDisk.LineLogger Logged { get; } = new();

        public HostedPartitions Partitions { get; }

        public BrokerId Self => new(_settings.BrokerId);

        public bool HasLeft { get; set; }

        public BrokerEpoch SelfEpoch => HasLeft ? BrokerEpoch.Unknown : new(1000 + _settings.BrokerId);

        public string FolderPath => _settings.LogDir;

        public LogSummary LogOf(PartitionId id) => ReadInLoop(id, partition => new LogSummary(
            partition.Log.StartOffset,
            partition.Log.EndOffset,
            partition.Log.RecoveryPoint,
            partition.Log.Size,
            partition.Log.Shapes));

        public ReplicaState ReplicaOf(PartitionId id) => ReadInLoop(id, partition => partition.State);

        public BrokerEpoch BrokerEpochOf(BrokerId broker) =>
            _all._brokers.TryGetValue(broker.Value, out var other) ? other.SelfEpoch : BrokerEpoch.Unknown;

        public TopicSettings ConfigOf(string topic) =>
            TopicSettings.Of(_settings, _all.TopicOverrides.ToImmutableSortedDictionary());

        public Task<KafkaConnection> Connect(BrokerId broker, CancellationToken cancellation) =>
            _all._brokers.TryGetValue(broker.Value, out var other)
                ? KafkaConnection.ConnectAsync(
                    TcpNetwork.Instance, "127.0.0.1", other.Port, $"broker-{Self}", cancellation)
                : Task.FromException<KafkaConnection>(_all.UnknownBroker(broker));

        public Task<int?> WriteIsr(PartitionId partition, WriteIsr order)
        {
            lock (_all._states)
            {
                var state = _all._states[partition];
                if (state.Version != order.ExpectedVersion) return Task.FromResult<int?>(null);
                _all._states[partition] = state with { Isr = order.Isr, Elr = order.Elr, Version = state.Version + 1 };
                return Task.FromResult<int?>(state.Version + 1);
            }
        }

        public Task<PartitionState?> ReadState(PartitionId partition)
        {
            lock (_all._states) return Task.FromResult<PartitionState?>(_all._states.GetValueOrDefault(partition));
        }

        public async ValueTask<Message?> Handle(Api api, Message request, Caller caller) => request switch
        {
            ApiVersionsRequest => ApiVersionsAnswer.All(),
            ProduceRequest produce => await Produce(produce, caller),
            FetchRequest fetch => await Partitions.Fetch(fetch, caller),
            ListOffsetsRequest offsets => await Partitions.ListOffsets(offsets, caller),
            OffsetForLeaderEpochRequest ends => await Partitions.OffsetForLeaderEpoch(ends, caller),
            DeleteRecordsRequest delete => await Partitions.DeleteRecords(delete),
            MetadataRequest => Metadata(),
            _ => throw new MalformedRequestException($"{api.Key} isn't supported by this test"),
        };

        public async Task StopAsync(bool cleanly)
        {
            _server.Dispose();
            await _serving;
            // If an error has stopped the partitions, the await rethrows the error.
            if (Partitions.Completion.IsFaulted) await Partitions.Completion;
            else if (cleanly) await Partitions.Close();
            else await Partitions.AbandonAsync();
            _disk.Dispose();
            _second?.Dispose();
        }

        /// <summary>Runs a function in the event loop that owns the partitions, and returns the result. Other threads
        /// must not use the partitions.</summary>
        public T ReadInLoop<T>(PartitionId id, Func<HostedPartition, T> read)
        {
            T answer = default!;
            var errands = new Errands(Partitions);
            errands.Add(id, id, _ => answer = read(Partitions.Find(id)!));
            Task.WhenAny(errands.RunAsync(id), Partitions.Completion).Unwrap().GetAwaiter().GetResult();
            return answer;
        }

        private async ValueTask<Message?> Produce(ProduceRequest produce, Caller caller)
        {
            var answer = await Partitions.Produce(produce, caller);
            return produce.Acks == 0 ? null : answer;
        }

        private MetadataResponse Metadata()
        {
            lock (_all._states)
            {
                return new()
                {
                    Brokers = [.. _all._brokers.Select(broker =>
                        new MetadataBroker { NodeId = broker.Key, Host = "127.0.0.1", Port = broker.Value.Port })],
                    ClusterId = "on-loopback",
                    ControllerId = _settings.BrokerId,
                    Topics =
                    [
                        .. _all._states.GroupBy(entry => entry.Key.Topic).Select(topic => new MetadataTopic
                        {
                            Name = topic.Key,
                            TopicId = _all.TopicId,
                            Partitions =
                            [
                                .. topic.Select(entry => new MetadataPartition
                                {
                                    Index = entry.Key.Partition,
                                    LeaderId = entry.Value.Leader.Value,
                                    LeaderEpoch = entry.Value.LeaderEpoch.Value,
                                    Replicas = [.. entry.Value.Isr.Select(broker => broker.Value)],
                                    Isr = [.. entry.Value.Isr.Select(broker => broker.Value)],
                                }),
                            ],
                        }),
                    ],
                };
            }
        }
    }
}
