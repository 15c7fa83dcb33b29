using System.Net;
using System.Net.Sockets;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;
using RequestHeader = Reference.Wire.Protocol.RequestHeader;
using ZooKeeperOperation = Reference.Clients.ZooKeeper.Operation;

namespace Reference.Integration.Faults;

/// <summary>Tests a server whose clients request a lot of data, but never read the responses. The server must limit its
/// memory use and continue to serve well-behaved clients.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class UnreadResponses
{
    private const string Topic = "large";
    private const int Megabyte = 1024 * 1024, Records = 8, RecordBytes = 900_000;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Theory, Trait("Rule", "LIMIT-RESPONSE-1"), Trait("Rule", "LIMIT-RESPONSE-2")]
    [Trait("Setting", "queued.max.bytes")]
    [InlineData(1, 100)]        // 6 KB of requests for 720 MB of records
    [InlineData(60, 5)]         // few requests from each client, but 432 MB in all
    public async Task A_broker_stays_within_its_memory_limit_while_clients_do_not_read(int clients, int fetchesEach)
    {
        await using var all = await OneBroker.StartAsync("queued.max.bytes=33554432");
        using var client = all.Client();
        await OneBroker.CreateTopicAsync(client, Topic);
        using (var producer = new Producer(client, new()))
        {
            for (var i = 0; i < Records; i++)
                Assert.Equal(ErrorCode.None, (await producer.SendAsync(Topic, null, new byte[RecordBytes])).Error);
        }
        var before = all.Broker.PeakMemory;

        var silent = new List<TcpClient>();
        try
        {
            for (var i = 0; i < clients; i++)
            {
                silent.Add(new TcpClient());
                await silent[^1].ConnectAsync(IPAddress.Loopback, all.Port);
                await silent[^1].GetStream().WriteAsync(Fetches(fetchesEach));
            }
            Assert.Equal(Records, await ReadAllAsync(client));
            Assert.Equal(Records, await ReadAllAsync(client));
            var grown = all.Broker.PeakMemory - before;
            Assert.True(grown < 200L * Megabyte, $"the broker's memory has grown by {grown / Megabyte} MB");
        }
        finally
        {
            foreach (var one in silent) one.Dispose();
        }
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-2"), Trait("Rule", "LIMIT-RESPONSE-3"), Trait("Setting", "queuedMaxBytes")]
    public async Task An_ensemble_server_stays_within_its_memory_limit_while_clients_do_not_read()
    {
        const int clients = 300, requestsEach = 20;
        await using var all =
            await OneBroker.StartEnsembleAsync([], "queuedMaxBytes=16777216", "maxSessionTimeout=60000");
        await using var session = await SessionAsync(all);
        await session.Client.CreateAsync("/large", Blob.Wrap(new byte[RecordBytes]));
        var before = all.Ensemble.PeakMemory;

        var silent = new List<RawClient>();
        try
        {
            for (var i = 0; i < clients; i++)
            {
                silent.Add(await RawClient.OpenSessionAsync(all.EnsembleAddress, timeoutMs: 60_000));
                for (var xid = 1; xid <= requestsEach; xid++)
                    await silent[^1].SendAsync(xid, (int)Opcode.GetData, new ReadRecord { Path = "/large" });
            }
            Assert.Equal(RecordBytes, (await session.Client.GetDataAsync("/large").WaitAsync(Limit)).Data.Length);
            var grown = all.Ensemble.PeakMemory - before;
            Assert.True(grown < 200L * Megabyte, $"the server's memory has grown by {grown / Megabyte} MB");
        }
        finally
        {
            foreach (var one in silent) one.Dispose();
        }
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-4")]
    public async Task A_server_disconnects_only_the_client_that_does_not_read_its_watch_events()
    {
        const int transactions = 150, changesEach = 1000;
        await using var all = await OneBroker.StartEnsembleAsync([], "maxSessionTimeout=60000");
        await using var session = await SessionAsync(all);
        var path = "/" + new string('x', 500);
        await session.Client.CreateAsync(path, default);
        using var silent = await RawClient.OpenSessionAsync(all.EnsembleAddress, timeoutMs: 60_000);
        var watch = new PathAndNumber { Path = path, Number = (int)WatchMode.Persistent };
        await silent.SendAsync(1, (int)Opcode.AddWatch, watch);
        Assert.Equal(0, (await silent.ReceiveHeaderAsync()).Error);

        var change = new SetDataOperation(path, default);
        ImmutableArray<ZooKeeperOperation> changes = [.. Enumerable.Repeat(change, changesEach)];
        for (var i = 0; i < transactions; i++) await session.Client.MultiAsync(changes).WaitAsync(Limit);

        await all.Ensemble.WaitForOutputAsync("wait for the client to read them");
        var seen = 0;
        while (await silent.ReceiveAsync() is not null) seen++;
        Assert.InRange(seen, 0, transactions * changesEach - 1);
        await session.Client.GetDataAsync(path, session.Watch);
        await session.Client.SetDataAsync(path, default);
        await session.ExpectAsync(WatchedEventType.DataChanged, path);
    }

    private static Task<ClientSession> SessionAsync(OneBroker all) =>
        ClientSession.ConnectAsync(all.EnsembleAddress, s => s with { SessionTimeoutMs = 60_000 });

    private static async Task<int> ReadAllAsync(ClusterClient client)
    {
        var consumer = new Consumer(client, new());
        consumer.Assign(Topic, 0, 0);
        using var timeout = new CancellationTokenSource(Limit);
        var read = 0;
        while (read < Records) read += (await consumer.PollAsync().WaitAsync(timeout.Token)).Count;
        return read;
    }

    private static byte[] Fetches(int count)
    {
        var partition = new FetchPartition { MaxBytes = 50 * Megabyte };
        var topic = new FetchTopic { Name = Topic, Partitions = [partition] };
        using var writer = new WireWriter();
        for (var i = 0; i < count; i++)
        {
            writer.BeginFrame();
            new RequestHeader(ApiKey.Fetch, 4, i, null).Write(writer, flexible: false);
            Apis.Fetch.WriteRequest(writer, new() { MinBytes = 1, MaxBytes = 50 * Megabyte, Topics = [topic] }, 4);
            writer.EndFrame();
        }
        return writer.ToArray();
    }
}
