using System.Collections.Concurrent;
using System.Net;
using Reference.Hosting;

namespace Reference.Integration.ZooKeeper.Servers;

/// <summary>A network on which a test can break connections.</summary>
internal sealed class CuttableNetwork : INetwork
{
    private readonly ConcurrentBag<IConnection> _connections = [];
    private volatile bool _cut;

    /// <summary>Breaks all connections, and refuses new ones until the test calls <see cref="Heal"/>.</summary>
    public void Cut()
    {
        _cut = true;
        while (_connections.TryTake(out var connection)) connection.Abort();
    }

    /// <summary>Refuses new connections, but keeps the existing ones.</summary>
    public void RefuseNewConnections() => _cut = true;

    /// <summary>Allows new connections again.</summary>
    public void Heal() => _cut = false;

    public IListener Listen(IPEndPoint endpoint) => TcpNetwork.Instance.Listen(endpoint);

    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        if (_cut) throw new IOException("the test has cut the network");
        var connection = await TcpNetwork.Instance.ConnectAsync(host, port, cancellation);
        _connections.Add(connection);
        if (_cut) connection.Abort();
        return connection;
    }
}
