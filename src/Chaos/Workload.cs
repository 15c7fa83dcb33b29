using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Runs the clients that use the cluster during the faults: producers, ZooKeeper clients, a consumer group,
/// and a client that creates and deletes topics.</summary>
/// <param name="access">Connects the clients to the cluster.</param>
/// <param name="acks">Which replicas producers wait for: −1 for all in-sync replicas, 1 for the leader only.</param>
/// <param name="pace">How often the clients send requests.</param>
/// <param name="seed">The seed of the clients' random choices.</param>
/// <param name="checker">Checks what is acknowledged and consumed.</param>
public sealed class Workload(ClusterAccess access, short acks, Pace pace, int seed, Checker checker) : IAsyncDisposable
{
    /// <summary>The name of the consumer group.</summary>
    public const string Group = "readers";

    /// <summary>These three constants name the test's topics. The records in <c>Keyed</c> have keys, those in
    /// <c>Plain</c> have none, and the topic <c>Compacted</c> uses log compaction.</summary>
    public const string Keyed = "keyed", Plain = "plain", Compacted = "latest";

    internal const int ZnodeWriters = 3;
    private const int GroupMembers = 2, TransactionWriters = 2;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stopWriting = new(), _stopReading = new();
    private readonly List<ClusterClient> _clients = [];
    private readonly List<RecordWriter> _records = [];
    private readonly List<TransactionWriter> _transactions = [];
    private readonly List<GroupMember> _members = [];
    private readonly List<(string Client, Task Run)> _writing = [], _reading = [];

    /// <summary>Returns the test producers. If <c>acks</c> is −1, some of the producers are idempotent.</summary>
    public static ImmutableArray<ProducerProfile> Producers(short acks) =>
    [
        new(0, Keyed, Keys: 64, IsIdempotent: acks == -1),
        new(1, Keyed, Keys: 64, IsIdempotent: false),
        new(2, Plain, Keys: 0, IsIdempotent: acks == -1),
        new(3, Plain, Keys: 0, IsIdempotent: false),
        new(4, Compacted, Keys: 200, IsIdempotent: acks == -1, IsCompacted: true),
    ];

    /// <summary>Returns the topics to create. Each partition has three replicas.</summary>
    public static ImmutableArray<CreatableTopic> Topics(short acks, Pace pace) =>
    [
        Topic(Keyed, pace.Partitions, acks), Topic(Plain, pace.Partitions, acks),
        Topic(Compacted, pace.Partitions / 2, acks, ("cleanup.policy", "compact"),
            ("segment.bytes", $"{300 * pace.RecordsPerSecond / pace.Leisure}"), ("min.cleanable.dirty.ratio", "0.1")),
    ];

    /// <summary>Whether to add transactions, a read_committed consumer, reassignments and elections.</summary>
    internal bool TransactsAndMoves { get; init; }

    internal GroupProtocols Protocols { get; init; }

    /// <summary>Changes the members of the ensemble, if they are to change.</summary>
    internal MemberMover? Members { get; init; }

    /// <summary>
    /// Whether the clients must not change the leaders of the partitions in <see cref="Progresses"/>. Each leader
    /// change gives a faulty follower new time to catch up, which restarts the time limit of CTRL-TIME-1.
    /// </summary>
    internal bool SparesLeaders { get; set; }

    /// <summary>The brokers' log folders, between which the replicas are to move.</summary>
    internal IReadOnlyList<string> LogFolders { get; init; } = [];

    /// <summary>Whether transactional producers also send what no library would. Only for simulated clusters.</summary>
    internal bool Misbehaves { get; init; }

    /// <summary>The ZooKeeper clients that write znodes.</summary>
    public ImmutableArray<ZnodeWriter> Znodes { get; } =
        [.. Enumerable.Range(1, access.Servers.Count > 0 ? ZnodeWriters : 0)
            .Select(id => new ZnodeWriter(id, access, pace, seed + id, checker.Znodes))];

    /// <summary>
    /// The write counters that must keep rising while a majority is healthy. Transactions are left out, because their
    /// topic is sometimes reassigned to two replicas, and then needs both.
    /// </summary>
    internal IEnumerable<Progress> Progresses =>
    [
        .. _records.Select((writer, i) => new Progress($"producer {i}", false, () => writer.Acknowledged)),
        .. Enumerable.Range(0, HasBrokers ? pace.Partitions : 0)
            .Select(p => new Progress($"{Keyed}-{p}", false, () => _records[0].AcknowledgedIn(p))),
        .. Znodes.Select((writer, i) => new Progress($"znode writer {i + 1}", true, () => writer.Acknowledged)),
    ];

    /// <summary>The paths of the znodes under which the test clients create child znodes. At the end of a chaos test,
    /// the test verifies that each of these znodes has the right children.</summary>
    public IEnumerable<string> Parents =>
        Znodes.SelectMany(w => new[] { w.Sequential, w.Ephemeral }).Concat(HasBrokers ? [TopicChanger.Topics] : []);

    private bool HasBrokers => access.Brokers.Count > 0;

    /// <summary>Creates the topics and znodes that the test clients need, and starts all clients. The caller must
    /// inject no faults until this method has finished.</summary>
    public async Task StartAsync()
    {
        if (HasBrokers) await CreateTopics();
        foreach (var writer in Znodes) await writer.PrepareAsync();
        foreach (var (writer, id) in Znodes.Select((writer, i) => (writer, i + 1)))
            StartWriter($"znode writer {id}", writer.RunAsync);
        if (Members is not null)
            StartWriter("the client that changes members", stop => Members.RunAsync(access, checker, stop));
        if (!HasBrokers) return;
        var profiles = checker.Records.Producers;
        foreach (var profile in profiles) _records.Add(new(profile, NewClient(), acks, pace, checker.Records));
        foreach (var (profile, writer) in profiles.Zip(_records))
            StartWriter($"producer {profile.Id}", writer.RunAsync);
        StartWriter("the client that creates and deletes topics",
            new TopicChanger(NewClient(), pace, checker.Znodes).RunAsync);
        var assignor = Assignor.All[seed % Assignor.All.Length];
        var (isClassic, isMixed) = (Protocols == GroupProtocols.Classic, Protocols == GroupProtocols.Mixed);
        for (var id = 1; id <= GroupMembers; id++)
        {
            var name = $"consumer {id}";
            _members.Add(new(name, assignor, access, pace, seed + id, checker)
            {
                UsesConsumerProtocol = Protocols == GroupProtocols.Consumer || (isMixed && id == GroupMembers),
                Alternates = isMixed,
                IsStatic = !isClassic && id == 1 && seed % 2 == 1,
                Crashes = !isClassic,
                Transacts = !isClassic && TransactsAndMoves,
            });
            _reading.Add((name, Guard(name, _members[^1].RunAsync, _stopReading.Token)));
        }
        if (TransactsAndMoves) StartTransactionsAndMoves();
    }

    /// <summary>Waits until the cluster has acknowledged at least one new write of each producer and each ZooKeeper
    /// client.</summary>
    /// <returns>The names of the clients that got no new acknowledgement before the timeout.</returns>
    public async Task<IReadOnlyList<string>> AwaitProgress(TimeSpan timeout, CancellationToken cancellation)
    {
        var before = AckCounts();
        for (var waited = TimeSpan.Zero; waited < timeout; waited += TimeSpan.FromMilliseconds(50))
        {
            if (AckCounts().Zip(before).All(counts => counts.First.Acknowledged > counts.Second.Acknowledged))
                return [];
            await access.Clock.Delay(50, cancellation);
        }
        return [.. AckCounts().Zip(before).Where(counts => counts.First.Acknowledged == counts.Second.Acknowledged)
            .Select(counts => counts.First.Writer)];
    }

    /// <summary>Shuts down the test clients. The clients that write data stop first, and this method waits for their
    /// last responses. The consumer group stops after it has read all records, and has settled.</summary>
    /// <returns>The clients that haven't stopped after <paramref name="timeout"/>.</returns>
    public async Task<IReadOnlyList<string>> StopAsync(TimeSpan timeout)
    {
        foreach (var member in _members) member.Settle();
        await _stopWriting.CancelAsync();
        await Task.WhenAny(Task.WhenAll(_writing.Select(w => w.Run)), Sleep(timeout));
        foreach (var writer in Znodes) await writer.CheckSessionAsync();
        // A slow consumer gets one segment with each poll, so only time without progress counts.
        for (var (waited, left) = (TimeSpan.Zero, checker.Records.Unconsumed().Count); waited < timeout && left > 0;)
        {
            await Sleep(PollInterval);
            var now = checker.Records.Unconsumed().Count;
            (waited, left) = (now < left ? TimeSpan.Zero : waited + PollInterval, now);
        }
        checker.Records.EndConsuming();
        if (HasBrokers && checker.IsClean) await AwaitSettledGroup(timeout);
        await _stopReading.CancelAsync();
        await Task.WhenAny(Task.WhenAll(_reading.Select(r => r.Run)), Sleep(timeout));
        return [.. _writing.Concat(_reading).Where(r => !r.Run.IsCompleted).Select(r => r.Client)];
    }

    public async Task CloseSessionsAsync()
    {
        foreach (var writer in Znodes) await writer.DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopWriting.CancelAsync();
        await _stopReading.CancelAsync();
        foreach (var client in _clients) client.Dispose();
        await CloseSessionsAsync();
        _stopWriting.Dispose();
        _stopReading.Dispose();
    }

    private async Task AwaitSettledGroup(TimeSpan timeout)
    {
        var (client, end) = (NewClient(), access.Clock.NowMs + timeout.TotalMilliseconds);
        string? trouble;
        while ((trouble = await WhyUnsettled(client)) is not null && access.Clock.NowMs < end)
            await Sleep(PollInterval);
        if (trouble is not null) checker.NotHealed($"group {Group} doesn't settle: {trouble}");
    }

    /// <summary>Returns null if the members share all partitions, and have committed all that they have read.</summary>
    private async Task<string?> WhyUnsettled(ClusterClient client)
    {
        var all = Topics(acks, pace)
            .SelectMany(t => Enumerable.Range(0, t.PartitionCount), (t, p) => new TopicPartition(t.Name, p));
        var shares = _members.ConvertAll(member => member.Owned);
        if (shares.Any(share => share.IsEmpty) || !shares.SelectMany(share => share).Order().SequenceEqual(all.Order()))
            return $"its members read {string.Join(" and ", shares.Select(share => $"[{string.Join(' ', share)}]"))}";
        // Otherwise a run whose members all fall back would pass without testing the protocol.
        if (Protocols != GroupProtocols.Classic && !_members.Any(member => member.HasReadInEpoch))
            return "no member has got partitions by the consumer protocol";
        if (await Readback.Committed(client, Group) is not { } offsets) return "no coordinator reports its offsets";
        return checker.Records.FirstUncommitted(offsets.ToDictionary(o => $"{o.Key}", o => o.Value)) is { } record
            ? $"it has read {record}, but doesn't commit it"
            : null;
    }

    private void StartTransactionsAndMoves()
    {
        for (var id = 1; id <= TransactionWriters; id++)
        {
            _transactions.Add(
                new($"transactions-{id}", NewClient(), pace, seed + id, checker) { Misbehaves = Misbehaves });
            StartWriter($"transactional producer {id}", _transactions[^1].RunAsync);
        }
        StartWriter("the client that moves partitions",
            new PartitionMover(NewClient(), pace, seed, () => SparesLeaders).RunAsync);
        if (LogFolders.Count > 1)
            StartWriter("the client that moves replicas between folders",
                new FolderMover(NewClient(), LogFolders, seed).RunAsync);
        const string reader = "the read_committed consumer";
        _reading.Add((reader, Guard(reader, async stop =>
        {
            await new CommittedReader(NewClient(), pace, checker).RunAsync(stop);
            foreach (var writer in _transactions) await writer.ReadOffsetAsync();
        }, _stopReading.Token)));
    }

    private ClusterClient NewClient()
    {
        _clients.Add(access.NewKafkaClient());
        return _clients[^1];
    }

    /// <summary>Creates the topics for the test clients. The error <c>TopicAlreadyExists</c> is ignored, because the
    /// admin client repeats its request if a response gets lost.</summary>
    private async Task CreateTopics()
    {
        using var client = access.NewKafkaClient();
        var topics = Topics(acks, pace);
        if (TransactsAndMoves)
            topics = topics.Add(Topic(TransactionChecker.Topic, TransactionChecker.Partitions, acks));
        foreach (var topic in await new AdminClient(client).CreateTopicsAsync([.. topics]))
            if (topic.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                throw new KafkaException(topic.Error, $"creating topic {topic.Name}");
    }

    private Task Sleep(TimeSpan time) => access.Clock.Delay((long)time.TotalMilliseconds, default);

    private List<(string Writer, int Acknowledged)> AckCounts() =>
        [.. _records.Select((writer, i) => ($"producer {i}", writer.Acknowledged)),
            .. _transactions.Select((writer, i) => ($"transactional producer {i + 1}", writer.Acknowledged)),
            .. Znodes.Select((writer, i) => ($"znode writer {i + 1}", writer.Acknowledged))];

    private void StartWriter(string client, Func<CancellationToken, Task> run) =>
        _writing.Add((client, Guard(client, run, _stopWriting.Token)));

    private Task Guard(string client, Func<CancellationToken, Task> run, CancellationToken stop) => Task.Run(async () =>
    {
        try
        {
            await run(stop);
        }
        catch (Exception e) when (e is not ObjectDisposedException)
        {
            checker.ClientFailed(client, e.Message);
        }
    }, CancellationToken.None);

    private static CreatableTopic Topic(string name, int partitions, short acks,
        params (string Name, string Value)[] settings) => new()
        {
            Name = name,
            PartitionCount = partitions,
            ReplicationFactor = FaultPlan.PerKind,
            Configs =
            [
                new() { Name = "min.insync.replicas", Value = acks == -1 ? "2" : "1" },
                .. settings.Select(s => new TopicSetting { Name = s.Name, Value = s.Value }),
            ],
        };
}
