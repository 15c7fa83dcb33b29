using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Server;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Jute;
using Reference.Wire.Traces;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests that the traces of an ensemble replay without its secrets.</summary>
public sealed class TraceSecretsTests : IDisposable
{
    private const string Credential = "stored_key=c2VjcmV0", Plain = "an ordinary znode", Login = $"ann:{Password}";
    private const string User = "/config/users/ann";

    private static readonly AclList Own = new([new(Permissions.All, "auth", Login)]);
    private static readonly string Hash = Access.Digest(Login).Split(':')[1];

    private readonly Credentials _files = new();
    private readonly int[] _ports = [Ports.Free(), Ports.Free(), Ports.Free()];
    private readonly List<string> _traces = [];

    /// <summary>Secrets pass as requests, forwarded requests and transactions. Later they come from the disk, and to a
    /// server with an empty disk from the leader's snapshot.</summary>
    [Theory, InlineData(true), InlineData(false), Trait("Rule", "SEC-ZK-12"), Trait("Tier", "Full")]
    public async Task A_trace_holds_no_secret_and_replays(bool isSecured)
    {
        string[] lines = isSecured ? [_files.Users, $"DigestAuthenticationProvider.superDigest=ann:{Hash}"] : [];
        List<Blob> passwords = [];
        await using (var one = Server(1, lines))
        await using (var two = Server(2, lines))
        await using (Server(3, lines))
        {
            passwords.Add(await UseAsync(one, other: two, ""));
            passwords.Add(await UseAsync(two, other: one, "/chroot"));
        }
        Directory.Delete(_files.Folder.At("3"), recursive: true);
        await using (var one = Server(1, lines))
        await using (var two = Server(2, lines))
        {
            await two.ServingAsync();
            await using var three = Server(3, lines);
            passwords.Add(await UseAsync(three, other: one, "/later"));
        }

        Assert.All(_traces, AssertReplays);
        byte[] bytes = [.. _traces.SelectMany(File.ReadAllBytes)];
        var text = Encoding.Latin1.GetString(bytes);
        Assert.All([nameof(Forward), nameof(Revalidate), nameof(Restored), User],
            name => Assert.Contains(name, text, StringComparison.Ordinal));
        Assert.All([Credential, Password, Hash], one => Assert.DoesNotContain(one, text, StringComparison.Ordinal));
        Assert.Equal(!isSecured, text.Contains(Plain, StringComparison.Ordinal));
        Assert.All(passwords, password => Assert.Equal(!isSecured, bytes.AsSpan().IndexOf(password.Span[..8]) >= 0));
    }

    /// <summary>The id of such a session is computed from its password.</summary>
    [Fact, Trait("Rule", "SEC-ZK-12"), Trait("Tier", "Full")]
    public async Task The_trace_of_a_read_only_session_replays()
    {
        string[] lines = [_files.Users, "readonlymode.enabled=true", "initLimit=10"];
        await using (var one = Server(1, lines))
        {
            await using (Server(2, lines))
            await using (Server(3, lines)) await UntilAsync(() => one.Server.Monitored.WhyNotReady is null);
            await UntilAsync(() => one.Server.Status.Mode == ServerMode.ReadOnly);

            await MoveSessionAsync(one, one);
        }

        AssertReplays(_traces[0]);
    }

    public void Dispose() => _files.Dispose();

    private static void AssertReplays(string path)
    {
        using var file = File.OpenRead(path);
        Assert.Null(Replay.Run(file).Difference);
    }

    /// <summary>Writes secrets through one server, moves the session to the other, and returns its password.</summary>
    private static async Task<Blob> UseAsync(ConfiguredServer server, ConfiguredServer other, string root)
    {
        await using var client = await server.ConnectAsync();
        var credential = Blob.Wrap(Encoding.UTF8.GetBytes(Credential));
        if (root != "") await client.CreateAsync(root, Blob.None);
        await client.CreateAsync($"{root}/config", Blob.Wrap(Encoding.UTF8.GetBytes(Plain)));
        await client.CreateAsync($"{root}/config/users", Blob.None);
        await client.AddAuthAsync("digest", Encoding.UTF8.GetBytes(Login));
        await client.CreateAsync(root + User, credential, acl: Own);
        await client.MultiAsync(new SetDataOperation(root + User, credential));
        await client.SetAclAsync(root + User, new([new(Permissions.All, "digest", $"ann:{Hash}")]));
        Assert.Equal(credential, (await client.GetDataAsync(root + User)).Data);

        await other.ServingAsync();
        await using var stranger = await other.ConnectAsync();
        await stranger.SyncAsync();
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.GetDataAsync(root + User)));
        return await MoveSessionAsync(server, other);
    }

    private static async Task<Blob> MoveSessionAsync(ConfiguredServer server, ConfiguredServer other)
    {
        var request = new ConnectRequest { TimeOutMs = 60_000, Password = Blob.Wrap(new byte[16]), ReadOnly = true };
        using var first = await RawClient.ConnectAsync($"{server.Address}");
        using var second = await RawClient.ConnectAsync($"{other.Address}");
        await first.SendAsync(request);
        var session = new JuteReader(await first.ReceiveAsync()).Read<ConnectResponse>();
        await second.SendAsync(request with { SessionId = session.SessionId, Password = session.Password });
        Assert.Equal(session.SessionId, new JuteReader(await second.ReceiveAsync()).Read<ConnectResponse>().SessionId);
        return session.Password;
    }

    private ConfiguredServer Server(int id, string[] lines)
    {
        _traces.Add(_files.Folder.At($"trace.{_traces.Count}"));
        var settings = SettingsOf(WithId(_files.Folder.At($"{id}"), id),
        [
            .. _ports.Select((port, i) => $"server.{i + 1}={Host}:{port}:1"), "maxSessionTimeout=60000", "snapCount=4",
            .. lines,
        ]);
        return new(settings with { Trace = _traces[^1] });
    }
}
