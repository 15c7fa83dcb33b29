using System.Net;
using Microsoft.Extensions.Logging;

namespace Reference.Hosting.Tls;

/// <summary>Turns connections into TLS connections, as a client or as a server. Each handshake uses the stores as they
/// are on disk at that moment, so certificates can be replaced without a restart. Any thread may call it.</summary>
/// <exception cref="UserError">A store can't be used. The message names it.</exception>
internal sealed class TlsContext(TlsSettings settings, IClock clock, ILogger log)
{
    public TlsSettings Settings => settings;

    public TlsStores Stores { get; } = new(settings, log);

    /// <summary>How long a handshake may take. Otherwise silent strangers could keep connections for ever.</summary>
    public long HandshakeMs { get; init; } = 10_000;

    /// <summary>Returns a network whose outgoing connections use TLS. It opens no ports.</summary>
    public INetwork Over(INetwork network) => new Network(this, network);

    /// <summary>Shakes hands as a client. If that fails, it disposes the connection.</summary>
    /// <exception cref="TlsException">One side refuses the other.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public Task<TlsConnection> ConnectAsync(IConnection connection, string host, CancellationToken cancellation) =>
        LimitAsync(connection, () => NewHandshake(connection).AsClientAsync(host), cancellation);

    /// <summary>Shakes hands as a server. If that fails, it disposes the connection. Call this in the connection's own
    /// task, so that a slow client delays no other.</summary>
    /// <exception cref="TlsException">One side refuses the other.</exception>
    /// <exception cref="IOException">The client left without a word, as a health check does.</exception>
    public Task<TlsConnection> AcceptAsync(IConnection accepted, CancellationToken cancellation) =>
        LimitAsync(accepted, async () =>
        {
            var peeked = await PeekedConnection.OfAsync(accepted).ConfigureAwait(false);
            if (!peeked.IsTls) throw new TlsException("it sent plaintext to a port that needs TLS");
            return await NewHandshake(peeked).AsServerAsync().ConfigureAwait(false);
        }, cancellation);

    /// <summary>Like <see cref="AcceptAsync"/>, but lets a client that begins with plaintext go on without
    /// TLS.</summary>
    public Task<IConnection> AcceptEitherAsync(IConnection accepted, CancellationToken cancellation) =>
        LimitAsync<IConnection>(accepted, async () =>
        {
            var peeked = await PeekedConnection.OfAsync(accepted).ConfigureAwait(false);
            return peeked.IsTls ? await NewHandshake(peeked).AsServerAsync().ConfigureAwait(false) : peeked;
        }, cancellation);

    private Handshake NewHandshake(IConnection connection)
    {
        var (keys, trust) = Stores.Current;
        return new(connection, new(settings, keys, trust));
    }

    [Rule("SEC-TLS-4")]
    private async Task<T> LimitAsync<T>(IConnection connection, Func<Task<T>> shake, CancellationToken cancellation)
    {
        var isLate = false;
        using var deadline = new Deadline(clock, HandshakeMs, () =>
        {
            Volatile.Write(ref isLate, true);
            connection.Abort();
        });
        using var cancelled = cancellation.Register(connection.Abort);
        try
        {
            return await Task.Run(shake, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception)
        {
            connection.Dispose();
            cancellation.ThrowIfCancellationRequested();
            if (!Volatile.Read(ref isLate)) throw;
            throw new TlsException($"it didn't finish the TLS handshake within {HandshakeMs} ms");
        }
    }

    private sealed class Network(TlsContext tls, INetwork plain) : INetwork
    {
        public IListener Listen(IPEndPoint endpoint) =>
            throw new NotSupportedException("a server shakes hands itself, with TlsContext.AcceptAsync");

        public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            var connection = await plain.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
            try
            {
                return await tls.ConnectAsync(connection, host, cancellation).ConfigureAwait(false);
            }
            catch (TlsException e)
            {
                throw new TlsException($"can't use TLS with {Addresses.Join(host, port)}: {e.Message}")
                {
                    IsVerdict = e.IsVerdict,
                };
            }
        }
    }
}
