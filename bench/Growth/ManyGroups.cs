using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench.Growth;

/// <summary>Forms groups of ten members, each with a connection of its own, and kills the broker that coordinates the
/// most. Then all members commit, and those that have lost their coordinator look for the next one first.</summary>
internal sealed record ManyGroups() : Trial("groups", "groups", 1000)
{
    private const string Topic = "consumed";
    private const int Members = 10, GroupsAtOnce = 20, CommitsBefore = 10, RetryMs = 100, SessionMs = 300_000;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        await using var cluster = subject.Cluster(folder);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, cancellation);
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        await new AdminClient(client).CreateTopicsAsync(
            new CreatableTopic { Name = Topic, PartitionCount = Members, ReplicationFactor = LocalCluster.Size });
        Member[] all = [.. Enumerable.Range(0, size * Members)
            .Select(n => new Member(client, $"group-{n / Members}", n % Members, cancellation))];
        try
        {
            var clock = Stopwatch.StartNew();
            foreach (var some in all.Chunk(GroupsAtOnce * Members))
            {
                // One member's failure ends the trial, because its group would wait for it for ever.
                await foreach (var entered in
                    Task.WhenEach(some.Select(member => member.EnterAsync())).WithCancellation(cancellation))
                    await entered;
            }
            var formed = clock.Elapsed.TotalSeconds;
            for (var round = 0; round < CommitsBefore; round++) await CommitAllAsync();

            var busiest = all.CountBy(member => member.Coordinator).MaxBy(count => count.Value).Key;
            clock.Restart();
            cluster.Brokers.Single(broker => broker.Id == busiest).Kill();
            await CommitAllAsync();
            return
            [
                new("forming the groups", "s", formed, Scaling.Total),
                new("coordinator killed, until all commit", "s", clock.Elapsed.TotalSeconds, Scaling.Total),
            ];
        }
        finally
        {
            foreach (var member in all) member.Dispose();
        }

        Task CommitAllAsync() => Task.WhenAll(all.Select(member => member.CommitAsync())).WaitAsync(cancellation);
    }

    /// <summary>Sends only what a member must, so that thousands fit beside the servers.</summary>
    private sealed class Member(ClusterClient client, string group, int partition, CancellationToken cancellation)
        : IDisposable
    {
        // A subscription to the topic, in version 0 of the consumers' protocol.
        private static readonly byte[] Subscription =
            [0, 0, 0, 0, 0, 1, 0, (byte)Topic.Length, .. Topic.Select(letter => (byte)letter), 0, 0, 0, 0];

        private KafkaConnection? _connection;
        private string _id = "";
        private int _generation;
        private long _offset;

        public int Coordinator { get; private set; }

        /// <summary>Joins again and again, until the leader has seen all members.</summary>
        public async Task EnterAsync()
        {
            while (true)
            {
                var joined = await JoinAsync();
                var lacksMembers = joined.Leader == _id && joined.Members.Length < Members;
                if (joined.Error != ErrorCode.None || lacksMembers) continue;
                if ((await SyncAsync(joined)).Error == ErrorCode.None) return;
            }
        }

        private async Task<JoinGroupResponse> JoinAsync()
        {
            var response = await AskAsync(Apis.JoinGroup, new()
            {
                GroupId = group,
                MemberId = _id,
                SessionTimeoutMs = SessionMs,
                RebalanceTimeoutMs = SessionMs,
                ProtocolType = "consumer",
                Protocols = [new() { Name = "range", Metadata = Subscription }],
            }, response => response.Error);
            (_id, _generation) = (response.MemberId, response.GenerationId);
            return response;
        }

        private Task<SyncGroupResponse> SyncAsync(JoinGroupResponse joined) => AskAsync(Apis.SyncGroup, new()
        {
            GroupId = group,
            MemberId = _id,
            GenerationId = _generation,
            Assignments = [.. joined.Members.Select(member => new SyncGroupAssignment { MemberId = member.MemberId })],
        }, response => response.Error);

        public async Task CommitAsync()
        {
            var response = await AskAsync(Apis.OffsetCommit, new()
            {
                GroupId = group,
                MemberId = _id,
                GenerationId = _generation,
                Topics = [new() { Name = Topic, Partitions = [new() { Index = partition, Offset = ++_offset }] }],
            }, ErrorOf);
            if (ErrorOf(response) != ErrorCode.None) throw new KafkaException(ErrorOf(response), $"commit of {group}");

            static ErrorCode ErrorOf(OffsetCommitResponse response) => response.Topics[0].Partitions[0].Error;
        }

        public void Dispose() => _connection?.Dispose();

        private async Task<TResponse> AskAsync<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request,
            Func<TResponse, ErrorCode> errorOf)
            where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
        {
            for (; ; await Task.Delay(RetryMs, cancellation))
            {
                try
                {
                    var response = await (_connection ??= await ConnectAsync()).Send(api, request);
                    var error = errorOf(response);
                    if (error is ErrorCode.None or ErrorCode.MemberIdRequired or ErrorCode.RebalanceInProgress)
                        return response;
                    if (error == ErrorCode.CoordinatorLoadInProgress) continue;
                    if (error is not (ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable))
                        throw new KafkaException(error, $"{api.Key} of {group}");
                }
                catch (IOException)
                {
                    // The coordinator is dead, or there is none yet.
                }
                _connection?.Dispose();
                _connection = null;
            }
        }

        private async Task<KafkaConnection> ConnectAsync()
        {
            var any = await client.AnyConnection();
            var found = await any.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = group });
            if (found.Error != ErrorCode.None) throw new IOException($"{group}: {found.Error}");
            Coordinator = found.NodeId;
            return await KafkaConnection.ConnectAsync(TcpNetwork.Instance, found.Host, found.Port, group, cancellation);
        }
    }
}
