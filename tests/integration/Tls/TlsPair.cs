using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Integration.Tls;

/// <summary>Both ends of a handshake over loopback. Each task fails if its side does.</summary>
internal sealed record TlsPair(Task<TlsConnection> Client, Task<TlsConnection> Server) : IDisposable
{
    public static readonly CertificateAuthority Ours = CertificateAuthority.Create("ours");

    public static TlsSettings SettingsOf(IssuedCertificate? own, string? trusted = null) => new()
    {
        Keys = own is null ? null : StoreSource.Inline(own.Pem),
        Trust = StoreSource.Inline(trusted ?? Ours.Pem),
        ClientAuth = ClientAuth.Required,
    };

    public static TlsContext ContextOf(TlsSettings settings) =>
        new(settings, SystemClock.Instance, NullLogger.Instance) { HandshakeMs = 60_000 };

    public static async Task<(IConnection Client, IConnection Server)> PlainAsync()
    {
        using var port = TcpNetwork.Instance.Listen(new(IPAddress.Loopback, 0));
        var client = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", port.Local.Port, default);
        return (client, (await port.AcceptAsync(default))!);
    }

    public static Task<TlsPair> OfAsync(TlsSettings client, TlsSettings server, string host = "localhost") =>
        OfAsync(ContextOf(client), ContextOf(server), host);

    public static async Task<TlsPair> OfAsync(TlsContext client, TlsContext server, string host = "localhost")
    {
        var plain = await PlainAsync();
        var pair = new TlsPair(
            client.ConnectAsync(plain.Client, host, default), server.AcceptAsync(plain.Server, default));
        await ((Task)Task.WhenAll(pair.Client, pair.Server)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pair;
    }

    public static async Task<string> RefusalOf(Task side) =>
        (await Assert.ThrowsAsync<TlsException>(() => side)).Message;

    public void Dispose()
    {
        foreach (var side in new[] { Client, Server }.Where(side => side.IsCompletedSuccessfully))
            side.Result.Dispose();
    }
}
