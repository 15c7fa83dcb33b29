using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests TLS between clients and a server of our own.</summary>
public sealed class SecurePortTests : IDisposable
{
    private static readonly AclList Own = new([new(Permissions.All, "auth", "")]);

    private readonly Credentials _files = new();

    /// <summary>CVE-2024-51504 and CVE-2026-24281: only the socket and the certificate count.</summary>
    [Theory, Trait("Rule", "SEC-ZK-4"), Trait("Setting", "secureClientPort")]
    [Trait("Setting", "secureClientPortAddress"), Trait("Setting", "ssl.keyStore.location")]
    [Trait("Setting", "ssl.trustStore.location"), Trait("Setting", "client.portUnification")]
    [InlineData("clientPort="), InlineData("client.portUnification=true")]
    public async Task A_certificates_subject_is_its_holders_identity(string line)
    {
        await using var server = Server(line);
        await using var client = await server.ConnectAsync(WithKeys("CN=ann, O=\"Acme, Inc.\""));

        await client.AddAuthAsync("x509", []);
        await client.AddAuthAsync("ip", [.. "10.0.0.1"u8]);
        await client.CreateAsync("/a", Blob.None, acl: Own);
        await client.CreateAsync("/far", Blob.None, acl: new([new(Permissions.All, "ip", "10.0.0.1")]));

        Assert.Equal(@"x509:CN=ann,O=Acme\, Inc.:31", $"{(await client.GetAclAsync("/a")).Acl}");
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(client.GetDataAsync("/far")));
    }

    [Fact, Trait("Rule", "SEC-ZK-7"), Trait("Setting", "X509AuthenticationProvider.superUser")]
    [Trait("Setting", "ssl.clientAuth")]
    public async Task One_port_serves_the_super_user_and_clients_without_a_certificate()
    {
        await using var server = Server(
            "client.portUnification=true", "ssl.clientAuth=want", "X509AuthenticationProvider.superUser=CN=root");
        await using var root = await server.ConnectAsync(WithKeys("CN=root"));
        await using var nameless = await server.ConnectAsync(s => s with { Tls = _files.Tls(null) });
        await using var plain = await server.ConnectAsync();

        await plain.CreateAsync("/s", Blob.None, acl: new([new(Permissions.All, "sasl", "other")]));

        Assert.Equal(ZooKeeperError.Ok, await ErrorOfAsync(root.SetDataAsync("/s", Blob.None)));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(nameless.SetDataAsync("/s", Blob.None)));
        Assert.Equal(ZooKeeperError.AuthFailed, await ErrorOfAsync(nameless.AddAuthAsync("x509", [])));
    }

    [Fact, Trait("Rule", "SEC-ZK-5")]
    public async Task A_server_that_requires_certificates_refuses_requests_on_its_plain_port()
    {
        await using var server =
            Server("enforce.auth.enabled=true", "enforce.auth.schemes=x509", "4lw.commands.whitelist=conf");
        await using var plain = await server.ConnectAsync();
        await using var ann = await ConnectAsync(server.Server.SecureClientAddress!, WithKeys("CN=ann"));

        Assert.Equal(ZooKeeperError.AuthRequired, await ErrorOfAsync(plain.ExistsAsync("/")));
        Assert.Equal(ZooKeeperError.Ok, await ErrorOfAsync(ann.ExistsAsync("/")));
        Assert.Contains($"secureClientPort={server.Server.SecureClientAddress!.Port}\n",
            await FourLetters.AskAsync(server.Address.Port, "conf"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("none", "certificate"), InlineData("foreign", "CN=ann"), InlineData("expired", "expired")]
    [InlineData("plaintext", "plaintext")]
    public async Task A_wrong_certificate_gets_no_session_and_a_line_with_the_cause(string kind, string cause)
    {
        await using var server = Server("clientPort=");
        await server.ServingAsync();
        var past = DateTimeOffset.UtcNow.AddDays(-1);
        var keys = kind switch
        {
            "foreign" => _files.Write("k.pem", CertificateAuthority.Create("other").Issue("CN=ann").Pem),
            "expired" => _files.Write("k.pem", _files.Authority.Issue("CN=ann", [], past.AddHours(-1), past).Pem),
            _ => null,
        };

        await using var client =
            Start(server.Address, s => kind == "plaintext" ? s : s with { Tls = _files.Tls(keys) });
        await UntilAsync(server.Warnings.Any);

        Assert.Matches($"^tls: refused 127.0.0.1:.*{cause}", server.Warnings.First());
        Assert.Empty(server.Server.Status.Service.Sessions);
    }

    [Fact]
    public async Task A_replaced_key_store_serves_the_next_client()
    {
        var keys = _files.Keys("CN=server", Host);
        await using var server = Server("clientPort=", $"ssl.keyStore.location={keys}");
        await using var old = await server.ConnectAsync(WithKeys("CN=ann"));
        var next = CertificateAuthority.Create("next");

        SecretFile.Write(keys, next.Issue("CN=server", Host).Pem);

        var tls = _files.Tls(_files.Keys("CN=ann"), s => s with { Trust = StoreSource.Inline(next.Pem) });
        await using var client = await server.ConnectAsync(s => s with { Tls = tls });
        Assert.NotNull(await old.ExistsAsync("/"));
    }

    [Theory, InlineData("ssl."), InlineData("ssl.quorum.")]
    [Trait("Setting", "ssl.keyStore.password"), Trait("Setting", "ssl.quorum.keyStore.password")]
    [Trait("Setting", "ssl.keyStore.passwordPath"), Trait("Setting", "ssl.quorum.keyStore.passwordPath")]
    [Trait("Setting", "ssl.keyStore.type"), Trait("Setting", "ssl.quorum.keyStore.type")]
    [Trait("Setting", "ssl.trustStore.password"), Trait("Setting", "ssl.quorum.trustStore.password")]
    [Trait("Setting", "ssl.trustStore.passwordPath"), Trait("Setting", "ssl.quorum.trustStore.passwordPath")]
    [Trait("Setting", "ssl.trustStore.type"), Trait("Setting", "ssl.quorum.trustStore.type")]
    public void A_store_that_can_not_be_opened_stops_the_start_and_is_named(string prefix)
    {
        var file = _files.Pkcs12("CN=server");
        string[] both = [.. _files.SecurePort, "sslQuorum=true", .. _files.Stores("ssl.quorum.", _files.Keys("CN=a"))];
        foreach (var store in (string[])[$"{prefix}keyStore", $"{prefix}trustStore"])
        {
            string[] lines = [.. both, $"{store}.location={file}"];

            SettingsOf(_files.Data, [.. lines, $"{store}.password={Password}", $"{store}.type=PKCS12"]);
            SettingsOf(_files.Data, [.. lines, $"{store}.passwordPath={_files.Write("password", Password + "\n")}"]);

            Assert.Contains(file, Refusal(_files.Data, [.. lines, $"{store}.password=no"]), StringComparison.Ordinal);
            Assert.Contains("BCFKS", Refusal(_files.Data, [.. both, $"{store}.type=BCFKS"]), StringComparison.Ordinal);
        }
    }

    [Theory]
    [Trait("Setting", "ssl.protocol"), Trait("Setting", "ssl.quorum.protocol"), Trait("Setting", "ssl.ciphersuites")]
    [Trait("Setting", "ssl.enabledProtocols"), Trait("Setting", "ssl.quorum.enabledProtocols")]
    [Trait("Setting", "ssl.quorum.ciphersuites")]
    [InlineData("protocol=TLSv1.2"), InlineData("enabledProtocols=TLSv1.2")]
    [InlineData("ciphersuites=TLS_AES_256_GCM_SHA384")]
    public async Task Both_ports_refuse_a_version_or_cipher_that_is_turned_off(string line)
    {
        var (keys, peerPort) = (_files.Keys("CN=a", Host), Ports.Free());
        WithId(_files.Data, 1);
        await using var server = Server([$"ssl.{line}", $"ssl.quorum.{line}", "sslQuorum=true",
            .. _files.Stores("ssl.quorum.", keys), $"server.1={Host}:{peerPort}:1", $"server.2={Host}:1:2"]);
        var narrow = _files.Tls(keys, s => s with
        {
            Protocols = SslProtocols.Tls13,
            CipherSuites = [TlsCipherSuite.TLS_AES_128_GCM_SHA256],
        });

        foreach (var port in (int[])[server.Server.SecureClientAddress!.Port, peerPort])
        {
            (await _files.Tls(keys).Over(TcpNetwork.Instance).ConnectAsync(Host, port, default)).Dispose();
            await Assert.ThrowsAnyAsync<IOException>(
                () => narrow.Over(TcpNetwork.Instance).ConnectAsync(Host, port, default));
        }
    }

    [Theory]
    [InlineData("", "1 3"), InlineData("ssl.clientAuth=want", "1 2 3")]
    [InlineData("ssl.clientAuth=none sessionRequireClientSASLAuth=true sslQuorum=true", "")]
    [InlineData("enforce.auth.enabled=true enforce.auth.schemes=sasl,digest sslQuorum=true portUnification=true",
        "1 3")]
    public void A_port_beyond_loopback_without_authentication_gets_a_warning(string lines, string ports)
    {
        var security = SettingsOf(_files.Data, [.. _files.SecurePort, _files.Users,
            .. _files.Stores("ssl.quorum.", _files.Keys("CN=a")), .. lines.Split(' ')]).Security;

        Assert.Equal(ports, PortsWarnedAt(IPAddress.Any));
        Assert.Equal("", PortsWarnedAt(IPAddress.Loopback));

        string PortsWarnedAt(IPAddress at) => string.Join(' ', ExposedPorts
            .Warnings(security, new(at, 1), new(at, 2), new(at, 3)).Select(line => line.Split(':')[1][0]));
    }

    public void Dispose() => _files.Dispose();

    private Func<ZooKeeperClientSettings, ZooKeeperClientSettings> WithKeys(string subject) =>
        settings => settings with { Tls = _files.Tls(_files.Keys(subject)) };

    private ConfiguredServer Server(params string[] lines) =>
        new(_files.Data, [.. _files.SecurePort, "maxSessionTimeout=60000", .. lines]);
}
