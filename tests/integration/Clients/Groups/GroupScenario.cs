using System.Globalization;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Clients.Groups;

/// <summary>Starts a process that joins a consumer group with a session timeout of 6 s. The process reads the topic
/// from the beginning if the group has committed no offsets.</summary>
internal delegate GroupMember StartMember(string bootstrap, string group, string topic);

/// <summary>Tests a consumer group of three processes. The test kills one member and then the group's coordinator.
/// After each kill, the group must still read new records from every partition.</summary>
internal sealed class GroupScenario : IAsyncDisposable
{
    private const int Partitions = 6;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private readonly LocalClusterFixture _fixture;
    private readonly StartMember _start;
    private readonly string _topic, _group;
    private readonly ClusterClient _client;
    private readonly Producer _producer;
    private readonly List<GroupMember> _members = [];
    private readonly CancellationTokenSource _timeout = new(Limit);
    private int _round;

    private GroupScenario(LocalClusterFixture fixture, string client, StartMember start)
    {
        (_fixture, _start, _topic, _group) =
            (fixture, start, fixture.NewName(client), fixture.NewName($"{client}-group"));
        _client = ClusterProbe.Client(fixture.Cluster.Bootstrap);
        _producer = new(_client, new());
    }

    public static async Task RunAsync(LocalClusterFixture fixture, string client, StartMember start)
    {
        await fixture.EnsureServingAsync();
        await using (var scenario = new GroupScenario(fixture, client, start)) await scenario.RunAsync();
        await fixture.EnsureServingAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members) await member.DisposeAsync();
        _producer.Dispose();
        _client.Dispose();
        _timeout.Dispose();
    }

    private async Task RunAsync()
    {
        await RetryUntil(async () =>
        {
            var created = await new AdminClient(_client).CreateTopicsAsync(
                new CreatableTopic { Name = _topic, PartitionCount = Partitions, ReplicationFactor = 3 });
            return created[0].Error is ErrorCode.None or ErrorCode.TopicAlreadyExists;
        });
        var (one, two, three) = (Start(), Start(), Start());
        await RetryUntil(async () => await ReadersOf(await ProduceRound()) is { Count: Partitions } readers
            && readers.Values.Distinct().Count() == 3 && readers.Values.GroupBy(r => r).All(g => g.Count() == 2));

        one.Kill();
        var afterDeath = await ProduceRound();
        await RetryUntil(async () => (await ReadersOf(afterDeath)).Count == Partitions);
        Assert.DoesNotContain(one, (await ReadersOf(afterDeath)).Values);

        await RetryUntil(async () => (await CommittedOffsets()).Values.Sum() == (long)_round * Partitions);
        var committed = await CommittedOffsets();
        var coordinator = await FindCoordinator();
        coordinator.Kill();
        await coordinator.Ended;
        var afterFailover = await ProduceRound();
        await RetryUntil(async () => (await ReadersOf(afterFailover)).Count == Partitions);

        await Task.WhenAll(two.LeaveAsync(), three.LeaveAsync());
        var four = Start();
        var last = await ProduceRound();
        await RetryUntil(async () => (await ReadersOf(last)).Count == Partitions);
        Assert.All(four.Records, r => Assert.True(r.Offset >= committed[r.Partition],
            $"{r} is read again, although the group had committed offset {committed[r.Partition]}"));
    }

    private GroupMember Start()
    {
        var member = _start(_fixture.Cluster.Bootstrap, _group, _topic);
        _members.Add(member);
        return member;
    }

    /// <summary>Sends one record to each partition. All these records contain the same new round number, which the
    /// method returns.</summary>
    private async Task<int> ProduceRound()
    {
        var round = _round++;
        for (var p = 0; p < Partitions; p++)
        {
            var value =
                Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"round {round} partition {p}"));
            var delivery = await _producer.SendAsync(_topic, null, value, p);
            Assert.Equal(ErrorCode.None, delivery.Error);
        }
        return round;
    }

    private async Task<Dictionary<int, GroupMember>> ReadersOf(int round)
    {
        Dictionary<int, GroupMember> readers = [];
        for (var attempt = 0; attempt < 20 && readers.Count < Partitions; attempt++)
        {
            await Task.Delay(50, _timeout.Token);
            foreach (var member in _members)
                foreach (var read in member.Records)
                {
                    var sent = string.Create(CultureInfo.InvariantCulture, $"round {round} partition {read.Partition}");
                    if (read.Value == sent) readers[read.Partition] = member;
                }
        }
        return readers;
    }

    private async Task<ClusterProcess> FindCoordinator()
    {
        while (true)
        {
            var broker = await AnyBroker();
            var found = await broker.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = _group });
            if (found.Error == ErrorCode.None) return _fixture.Cluster.Brokers.First(b => b.Id == found.NodeId);
            await Task.Delay(50, _timeout.Token);
        }
    }

    private async Task<Dictionary<int, long>> CommittedOffsets()
    {
        var connection = await _client.ConnectionTo((await FindCoordinator()).Id);
        var fetched = await connection.Send(Apis.OffsetFetch, new OffsetFetchRequest
        {
            GroupId = _group,
            Topics = [new() { Name = _topic, Partitions = [.. Enumerable.Range(0, Partitions)] }],
        });
        return fetched.Topics.SelectMany(t => t.Partitions).ToDictionary(p => p.Index, p => p.Offset);
    }

    private async Task<KafkaConnection> AnyBroker()
    {
        await _client.RefreshAsync([]);
        return await _client.ConnectionTo(_client.Brokers.Keys.First());
    }

    /// <summary>Waits until a condition is true. Ignores connection errors, because a client can try to reach a killed
    /// broker.</summary>
    private async Task RetryUntil(Func<Task<bool>> holds)
    {
        while (true)
        {
            try
            {
                if (await holds()) return;
            }
            catch (IOException)
            {
                // the broker has been killed
            }
            Assert.False(_timeout.IsCancellationRequested,
                $"the test isn't done within {Limit}, in round {_round}: "
                    + string.Join("\n---\n", _members.Select(m => $"{m.Records.Count} read\n{m.Diagnostics}")));
            await Task.Delay(100, CancellationToken.None);
        }
    }
}
