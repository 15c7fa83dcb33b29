using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>A connection whose TLS handshake has succeeded.</summary>
internal sealed class TlsConnection(
    IConnection connection, RecordStream records, SslStream tls, X509Certificate2? peer, bool isClient) : IConnection
{
    /// <summary>In TLS 1.3, a client's handshake ends before the server has judged its certificate.</summary>
    private volatile bool _mayYetBeRefused = isClient;

    private readonly bool _isClient = isClient;
    private volatile bool _isClosed;

    private readonly IPlaintextWatcher? _watcher = (connection as PeekedConnection)?.Inner as IPlaintextWatcher;

    public IPEndPoint Remote => connection.Remote;

    /// <summary>The subject of the peer's certificate. A server may replace it by the name that it maps to.</summary>
    public string? CertificateSubject { get; set; } = peer is null ? null : JavaName.Of(peer.SubjectName);

    /// <summary>The peer's certificate, which the trust store has accepted, or null if it has shown none.</summary>
    public X509Certificate2? Certificate => peer;

    public SslProtocols Protocol { get; } = tls.SslProtocol;

    public TlsCipherSuite CipherSuite { get; } = tls.NegotiatedCipherSuite;

    /// <summary>Returns whether the peer's certificate is for a host name or an address, as ensemble servers
    /// judge each other.</summary>
    public bool PeerIs(string host) => peer is not null && Certificates.IsFor(peer, host, asZooKeeper: true);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        int count;
        try
        {
            records.Enter();
            count = await tls.ReadAsync(buffer, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw Broken(e);
        }
        finally
        {
            records.Leave();
        }
        if (_mayYetBeRefused) _mayYetBeRefused = false;
        return count;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        _watcher?.OnWrite(bytes.Span);
        try
        {
            records.Enter();
            while (bytes.Length > 0)
            {
                var next = Math.Min(bytes.Length, RecordStream.GatherBytes);
                if (MemoryMarshal.TryGetArray(bytes[..next], out var part)) tls.Write(part.Array!, part.Offset, next);
                else tls.Write(bytes.Span[..next]);
                await records.SendGatheredAsync(cancellation).ConfigureAwait(false);
                bytes = bytes[next..];
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw Broken(e);
        }
        finally
        {
            records.Leave();
        }
    }

    public void SetPartialFrameBytes(long bytes) => connection.SetPartialFrameBytes(bytes);

    public void KeepAlive(int seconds) => connection.KeepAlive(seconds);

    public void Abort()
    {
        _isClosed = true;
        connection.Abort();
    }

    public void Dispose()
    {
        var wasOpen = !_isClosed;
        _isClosed = true;
        if (wasOpen && !_isClient && records.TryLockOut()) _ = SayGoodbyeAsync();
        connection.Dispose();
        tls.Dispose();
    }

    /// <summary>Sends <c>close_notify</c>, without which OpenSSL's clients report a truncated stream. Nobody waits for
    /// a client that leaves no room for it.</summary>
    [Rule("LIMIT-CONNECT-3")]
    private async Task SayGoodbyeAsync()
    {
        try
        {
            await tls.ShutdownAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The connection has broken, so nobody would read it.
        }
    }

    private IOException Broken(Exception e)
    {
        if (_isClosed) return new($"this side has closed the TLS connection with {Remote}", e);

        // A refusal comes as an alert. A server that only closes has another reason, such as having no leader.
        var cause = e.GetBaseException();
        return _mayYetBeRefused && cause is not (IOException or SocketException)
            ? new TlsException($"{Remote} ended the connection right after the TLS handshake. It may need a client "
                + "certificate, or refuse this one: its log has the cause")
            : new IOException($"the TLS connection with {Remote} broke: {cause.Message}", e);
    }
}
