using System.Net;
using System.Net.Security;
using System.Text.Json.Nodes;
using Reference.Admin;
using Reference.Broker.Settings;
using Reference.Commands;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;
using Reference.Integration.Kafka;
using static Reference.Integration.Tls.TlsPair;

namespace Reference.Integration.Tls;

public sealed class HttpsAdminPort : IMonitored
{
    private const int Samples = 30_000;

    private readonly WarningLog _log = new();

    public string? WhyNotReady => null;

    [Fact, Trait("Setting", "admin.forceHttps"), Trait("Setting", "admin.needClientAuth")]
    [Trait("Advisory", "CVE-2024-51504")]
    public async Task Only_a_client_with_a_trusted_certificate_gets_pages()
    {
        using var port = await Open("admin.forceHttps=true", "admin.needClientAuth=true");
        using var trusted = ClientWith(Ours.Issue("CN=prometheus"));
        using var anonymous = ClientWith(null);
        anonymous.DefaultRequestHeaders.Add("X-Forwarded-For", "10.1.2.3");
        anonymous.DefaultRequestHeaders.Add("X-Forwarded-Client-Cert", "Subject=\"CN=prometheus\"");

        Assert.Equal("ready\n", await trusted.GetStringAsync($"{port.Url}/ready"));
        Assert.Equal(Samples, (await trusted.GetStringAsync($"{port.Url}/metrics")).Split("\nsize{").Length - 1);
        await Assert.ThrowsAsync<HttpRequestException>(() => anonymous.GetStringAsync($"{port.Url}/ready"));
        Assert.Matches(@"127\.0\.0\.1:\d+ on the admin port", await _log.NextWithAsync("showed no certificate"));
        await Assert.ThrowsAsync<HttpRequestException>(() => trusted.GetStringAsync(Plain(port)));
        await _log.NextWithAsync("sent plaintext");
    }

    [Fact, Trait("Setting", "admin.portUnification")]
    public async Task A_unified_port_serves_both()
    {
        using var port = await Open("admin.portUnification=true");
        using var client = ClientWith(null);
        client.DefaultRequestHeaders.ConnectionClose = true;

        Assert.Equal("ready\n", await client.GetStringAsync($"{port.Url}/ready"));
        Assert.Equal("ready\n", await client.GetStringAsync(Plain(port)));
    }

    [Fact]
    public async Task Only_a_port_beyond_loopback_without_authentication_gets_a_warning()
    {
        var settings = Read("listeners=PLAINTEXT://h:1,SSL://h:2", "ssl.client.auth=required");
        var (local, open) = (new IPEndPoint(IPAddress.Loopback, 1), new IPEndPoint(IPAddress.Any, 1));

        Exposure.WarnOfListeners(settings, new Dictionary<string, IPEndPoint> { ["PLAINTEXT"] = local }, _log);
        Exposure.WarnOfListeners(settings, new Dictionary<string, IPEndPoint> { ["SSL"] = open }, _log);
        Exposure.WarnOfAdminPort(local, null, _log);
        Assert.True(_log.IsEmpty);

        Exposure.WarnOfListeners(settings, new Dictionary<string, IPEndPoint> { ["PLAINTEXT"] = open }, _log);
        Exposure.WarnOfAdminPort(open, null, _log);
        Assert.StartsWith("the listener PLAINTEXT at 0.0.0.0:1", await _log.NextAsync());
        Assert.StartsWith("the admin port at 0.0.0.0:1", await _log.NextAsync());
    }

    Task IMonitored.PingAsync() => Task.CompletedTask;

    Task<JsonObject> IMonitored.StateAsync() => Task.FromResult(new JsonObject());

    Task<IEnumerable<Metric>> IMonitored.MetricsAsync() => Task.FromResult<IEnumerable<Metric>>(
        [new("size", "", Enumerable.Range(0, Samples).Select(n => new Sample(n, ("partition", n))))]);

    private static string Plain(AdminPort port) => $"{port.Url.Replace("https", "http")}/ready";

    private static BrokerSettings Read(params string[] lines)
    {
        var own = Ours.Issue("CN=broker", "127.0.0.1");
        return BrokerSettings.From(Properties.Parse("f",
        [
            "zookeeper.connect=h:1", "listeners=PLAINTEXT://h:1", $"ssl.keystore.key={own.KeyPem.Replace('\n', ' ')}",
            $"ssl.keystore.certificate.chain={own.CertificatePem.Replace('\n', ' ')}",
            $"ssl.truststore.certificates={Ours.Pem.Replace('\n', ' ')}", "log.dirs=data", .. lines,
        ]));
    }

    private async Task<AdminPort> Open(params string[] lines) => (await AdminPort.OpenAsync(
        new(IPAddress.Loopback, 0), () => this, _log, new(Read(lines).AdminTls!, _log.Factory)))!;

    private static HttpClient ClientWith(IssuedCertificate? own)
    {
        var (keys, trust) = ContextOf(SettingsOf(own)).Stores.Current;
        var options = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = keys?.Context,
            CertificateChainPolicy = trust.PolicyFor(peerIsServer: true),
        };
        return new(new SocketsHttpHandler { SslOptions = options, UseProxy = false });
    }
}
