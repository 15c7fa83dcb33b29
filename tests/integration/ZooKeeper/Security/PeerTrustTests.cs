using Reference.Coordination;
using Reference.Ensemble.Peers;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests who may link to a server as one of its peers.</summary>
public sealed class PeerTrustTests : IDisposable
{
    private const string Tls = "sslQuorum=true", Both = "portUnification=true";

    private readonly Credentials _files = new();
    private readonly int[] _ports = [Ports.Free(), Ports.Free(), Ports.Free()];

    [Fact, Trait("Rule", "SEC-ZK-8"), Trait("Setting", "sslQuorum"), Trait("Setting", "portUnification")]
    [Trait("Setting", "ssl.quorum.keyStore.location"), Trait("Tier", "Full")]
    public async Task An_ensemble_changes_to_TLS_one_server_at_a_time()
    {
        ConfiguredServer[] servers = [Server(1), Server(2), Server(3)];
        var writes = 0;
        try
        {
            foreach (var server in servers) await WriteAsync(server);
            foreach (var lines in (string[][])[[Both], [Both, Tls], [Tls]])
            {
                for (var i = 0; i < servers.Length; i++)
                {
                    await servers[i].DisposeAsync();
                    await WriteAsync(servers[(i + 1) % servers.Length]);
                    servers[i] = Server(i + 1, lines);
                    await WriteAsync(servers[i]);
                }
            }

            Assert.Null(await GreetAsync(null, claimed: 2));
            await using var reader = await servers[0].ConnectAsync();
            await reader.SyncAsync();
            Assert.Equal(writes + 1, (await reader.GetChildrenAsync("/")).Length);
        }
        finally
        {
            foreach (var server in servers) await server.DisposeAsync();
        }

        // An election can cost a connection, so a write is repeated until it is known to be there.
        async Task WriteAsync(ConfiguredServer server)
        {
            await using var client = await server.ConnectAsync();
            var path = $"/{writes++}";
            while (await Credentials.ErrorOfAsync(client.CreateAsync(path, Blob.None))
                is Reference.Clients.ZooKeeper.ZooKeeperError.ConnectionLoss)
                await client.WaitConnectedAsync(60_000);
        }
    }

    /// <summary>CVE-2018-8012, CVE-2023-44981 and CVE-2026-24281. The test connects from 127.0.0.1, whose name is
    /// localhost.</summary>
    [Theory, Trait("Rule", "SEC-ZK-8"), Trait("Setting", "ssl.quorum.trustStore.location")]
    [InlineData("127.0.0.2", 2, null)]
    [InlineData("127.0.0.2", 3, "claims to be server.3")]
    [InlineData("127.0.0.1 localhost", 2, "doesn't name the host 127.0.0.2")]
    [InlineData("", 2, "doesn't name the host 127.0.0.2")]
    [InlineData("127.0.0.2", 4, "isn't a member")]
    [InlineData("foreign", 2, "CN=peer")]
    [InlineData(null, 2, "certificate")]
    public async Task A_server_links_only_to_the_holder_of_a_members_certificate(
        string? hosts, int claimed, string? cause)
    {
        await using var server = Server(1, Tls, "ssl.quorum.clientAuth=none");
        var keys = hosts switch
        {
            null => null,
            "foreign" => _files.Write("k.pem", CertificateAuthority.Create("other").Issue("CN=peer", HostOf(2)).Pem),
            _ => _files.Keys("CN=peer", hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        };

        var answer = await GreetAsync(_files.Tls(keys), claimed);

        Assert.Equal(cause is null, answer is not null);
        if (cause is null) return;
        await UntilAsync(() => RefusalsOf(server).Any());
        Assert.Contains(cause, Assert.Single(RefusalsOf(server)), StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "SEC-ZK-8")]
    public async Task A_server_refuses_to_follow_the_holder_of_another_hosts_certificate()
    {
        await using var impostor = Server(1, Tls, $"ssl.quorum.keyStore.location={_files.Keys("CN=x", HostOf(3))}");
        await using var server = Server(2, Tls);

        await UntilAsync(() => RefusalsOf(server).Any());

        Assert.Matches("^no link to server 1 .*127.0.0.1", RefusalsOf(server).First());
        Assert.False(server.Server.Status.IsServing);
    }

    [Fact, Trait("Rule", "SEC-ZK-8")]
    public async Task An_observer_needs_its_own_certificate_too()
    {
        var observer = $"server.4={HostOf(4)}:1:2:observer";
        await using var server = Server(1, Tls, observer);

        Assert.Null(await GreetAsync(_files.Tls(_files.Keys("CN=peer", HostOf(2))), claimed: 4));
        Assert.NotNull(await GreetAsync(_files.Tls(_files.Keys("CN=peer", HostOf(4))), claimed: 4));
    }

    [Fact, Trait("Setting", "ssl.quorum.hostnameVerification")]
    public async Task Without_host_names_any_trusted_certificate_will_do_and_the_operator_is_warned()
    {
        await using var server = Server(1, Tls, "ssl.quorum.hostnameVerification=false");

        Assert.NotNull(await GreetAsync(_files.Tls(_files.Keys("CN=anybody")), claimed: 2));
        Assert.Contains(server.Settings.Warnings, line => line.Contains("vote as any", StringComparison.Ordinal));
    }

    [Fact, Trait("Rule", "SEC-ZK-9")]
    public async Task Idle_unauthenticated_connections_to_the_peer_port_are_dropped_and_block_no_member()
    {
        await using var server = Server(1, "syncLimit=1000");
        List<IConnection> silent = [];
        for (var i = 0; i < 70; i++) silent.Add(await TcpNetwork.Instance.ConnectAsync(HostOf(1), _ports[0], default));

        Assert.NotNull(await GreetAsync(null, claimed: 2));

        await Record.ExceptionAsync(async () => await silent[0].ReadAsync(new byte[1], default));
        Assert.Contains("haven't greeted", Assert.Single(RefusalsOf(server)), StringComparison.Ordinal);
        silent.ForEach(connection => connection.Dispose());
    }

    public void Dispose() => _files.Dispose();

    private static IEnumerable<string> RefusalsOf(ConfiguredServer server) =>
        server.Warnings.Where(line => line.Contains("link", StringComparison.Ordinal));

    private static string HostOf(int id) => $"127.0.0.{id}";

    private ConfiguredServer Server(int id, params string[] lines) => new(WithId(_files.Folder.At($"{id}"), id),
    [
        .. _ports.Select((port, i) => $"server.{i + 1}={HostOf(i + 1)}:{port}:1"), "maxSessionTimeout=60000",
        .. _files.Stores("ssl.quorum.", _files.Keys($"CN=server {id}", HostOf(id))), .. lines,
    ]);

    /// <summary>Greets server 1, and returns its greeting, or null if it refuses the link.</summary>
    private async Task<Hello?> GreetAsync(TlsContext? tls, int claimed)
    {
        try
        {
            using var link = await (tls?.Over(TcpNetwork.Instance) ?? TcpNetwork.Instance)
                .ConnectAsync(HostOf(1), _ports[0], default);
            var writer = new FrameWriter(link, _ => link.Abort());
            writer.Begin();
            new Hello(new(claimed), new(1), 0, [new(1), new(2), new(3)]).Write(writer);
            writer.End();
            writer.Flush();
            using var reader = new FrameReader(link, 1024);
            return await reader.ReadAsync() && reader.TryRead(out var frame) ? Hello.Read(frame) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
