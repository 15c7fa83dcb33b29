using System.Net;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Reference.Hosting;

namespace Reference.Admin;

/// <summary>Limits the number of connections to the admin port, so that file descriptors stay free for logs and
/// clients. At the limit, a new connection replaces the oldest connection.</summary>
/// <remarks>If new connections were refused instead, idle clients could make the health checks fail.</remarks>
internal sealed class AdminConnections(IConnectionListenerFactory sockets) : IConnectionListenerFactory
{
    public const int MaxConnections = 64;

    /// <summary>When the process has almost no file descriptors left, the admin port keeps at most this many
    /// connections open.</summary>
    private const int MaxWhenScarce = 2;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken));

    private sealed class Listener(IConnectionListener inner) : IConnectionListener
    {
        private readonly List<(ConnectionContext Connection, SafeHandle Socket)> _open = [];

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken)
        {
            if (await inner.AcceptAsync(cancellationToken) is not { } connection) return null;
            var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket.SafeHandle;
            var max = Descriptors.IsForClients(socket.DangerousGetHandle()) ? MaxConnections : MaxWhenScarce;
            _open.RemoveAll(open => open.Socket.IsClosed);
            for (; _open.Count >= max; _open.RemoveAt(0)) _open[0].Connection.Abort();
            _open.Add((connection, socket));
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
