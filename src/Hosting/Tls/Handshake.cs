using System.Net.Security;
using System.Security.Cryptography;

namespace Reference.Hosting.Tls;

/// <summary>One TLS handshake over a connection. It puts a failure into an operator's words.</summary>
internal sealed class Handshake(IConnection connection, HandshakeSide side)
{
    /// <summary>A record with the fatal alert <c>bad_certificate</c> (RFC 5246, 7.2).</summary>
    private static ReadOnlySpan<byte> BadCertificate => [21, 3, 3, 0, 2, 2, 42];

    public Task<TlsConnection> AsServerAsync() =>
        RunAsync(isClient: false, tls => tls.AuthenticateAsServerAsync(side.AsServer()));

    public Task<TlsConnection> AsClientAsync(string host) =>
        RunAsync(isClient: true, tls => tls.AuthenticateAsClientAsync(side.AsClient(host)));

    private async Task<TlsConnection> RunAsync(bool isClient, Func<SslStream, Task> authenticate)
    {
        var records = new RecordStream(connection);
        var tls = new SslStream(records, leaveInnerStreamOpen: true);
        try
        {
            await authenticate(tls).ConfigureAwait(false);
            await records.SendGatheredAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            await TellPeerAsync(records, refusesClient: side.Refusal is not null && !isClient).ConfigureAwait(false);
            throw new TlsException(side.Refusal ?? Explain(e, isClient)) { IsVerdict = side.Refusal is not null };
        }
        records.EndHandshake();
        return new(connection, records, tls, side.Peer, isClient);
    }

    /// <summary>Sends the last words of a failed handshake. On Linux, <see cref="SslStream"/> refuses a certificate
    /// without an alert, which Java's clients take for a fault of the network, and retry until they time out.</summary>
    /// <remarks>The alert isn't encrypted. In TLS 1.2 that is right, because it replaces the server's Finished. In TLS
    /// 1.3, the client can't read its text, but still reports a failure of TLS.</remarks>
    private static async Task TellPeerAsync(RecordStream records, bool refusesClient)
    {
        if (refusesClient) records.ReplaceGathered(BadCertificate);
        try
        {
            await records.SendGatheredAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The peer has left, and the handshake's own failure says more.
        }
    }

    private static string Explain(Exception e, bool isClient)
    {
        var cause = e.GetBaseException();
        if (e is IOException && cause is not CryptographicException)
            return isClient
                ? "it closed the connection during the TLS handshake: its port may not use TLS"
                : "it closed the connection during the TLS handshake: it may have timed out, or it may not trust this "
                    + "server's certificate";
        var text = Properties.Shown(cause.Message);
        return text.Contains("alert", StringComparison.Ordinal)
            ? $"it refused the TLS handshake ({text}): compare the certificates, trust stores and protocols of both"
            : $"the TLS handshake failed ({text})";
    }
}
