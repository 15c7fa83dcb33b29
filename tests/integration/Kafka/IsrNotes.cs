using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Integration.Kafka;

public sealed class IsrNotes
{
    private static readonly PartitionId Partition = new("t", 0);

    [Fact, Trait("Rule", "CTRL-ISR-1")]
    public async Task The_controller_learns_of_an_ISR_change_even_if_the_connection_breaks()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var reader =
            await ClientSession.ConnectAsync(ensemble.Connect, s => s with { SessionTimeoutMs = 20_000 });
        await EnsembleFolders.CreateAsync(reader.Client);
        var state = new PartitionEntry(new(new(1), new(1), [new(1)], [], ControllerEpoch: 1, Version: 0));
        var parents = new[] { "/brokers/topics/t", "/brokers/topics/t/partitions", "/brokers/topics/t/partitions/0" };
        foreach (var path in parents) await reader.Client.CreateAsync(path, Blob.None);
        await reader.Client.CreateAsync(MetadataKey.Partition(Partition).Path, Blob.Wrap(ZnodeJson.Write(state, 0)));
        var notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.Empty(await reader.Client.GetChildrenAsync(MetadataKey.IsrChanges.Path, _ => notified.TrySetResult()));

        var network = new BreakingNetwork("isr_change_");
        await using var session = new EnsembleSession(new() { Connect = ensemble.Connect, SessionTimeoutMs = 20_000 },
            network, SystemClock.Instance, NullLogger.Instance);
        session.Start();
        var settings = new BrokerSettings
        {
            BrokerId = 1,
            Listener = ("127.0.0.1", 0),
            Advertised = ("127.0.0.1", 0),
            LogDir = "",
            ZooKeeperConnect = ensemble.Connect,
        };
        var cluster = new BrokerCluster(
            settings, session, network, SystemClock.Instance, NullLogger.Instance, CancellationToken.None);
        var write =
            new WriteIsr(new(1), [new(1), new(2)], [], 1, ExpectedVersion: 0, BrokerId.None, BrokerEpoch.Unknown);
        Assert.Equal(1, await cluster.WriteIsr(Partition, write));

        await notified.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.True(network.HasBroken);
    }

    /// <summary>Simulates a network failure. When a broker sends the given text for the first time, the connection
    /// breaks and the text is lost.</summary>
    private sealed class BreakingNetwork(string text) : INetwork
    {
        private readonly byte[] _text = System.Text.Encoding.ASCII.GetBytes(text);
        private int _broken;

        public bool HasBroken => _broken > 0;

        public IListener Listen(IPEndPoint endpoint) => TcpNetwork.Instance.Listen(endpoint);

        public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new Connection(this, await TcpNetwork.Instance.ConnectAsync(host, port, cancellation));

        private sealed class Connection(BreakingNetwork network, IConnection inner) : IConnection
        {
            public IPEndPoint Remote => inner.Remote;

            public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
                inner.ReadAsync(buffer, cancellation);

            public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
            {
                if (bytes.Span.IndexOf(network._text) < 0 || Interlocked.Exchange(ref network._broken, 1) == 1)
                    return inner.WriteAsync(bytes, cancellation);
                inner.Abort();
                throw new IOException("the connection breaks here");
            }

            public void Abort() => inner.Abort();

            public void Dispose() => inner.Dispose();
        }
    }
}
