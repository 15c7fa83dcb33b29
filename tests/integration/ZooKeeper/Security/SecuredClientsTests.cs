using CliWrap;
using CliWrap.Buffered;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests that kazoo and zkCli, unmodified, log in to our server and to Apache's with the same
/// results.</summary>
[Trait("Tier", "Nightly")]
public sealed class SecuredClientsTests : IAsyncLifetime
{
    private const string PureSasl = "/usr/lib/python3/dist-packages/puresasl/client.py";

    private const string Kazoo = """
        import sys
        from kazoo.client import KazooClient
        from kazoo.security import make_acl
        plain, secure, ca, keys, password = sys.argv[1:]

        def show(what, hosts, user=None, secret=None, **tls):
            sasl = user and dict(mechanism='DIGEST-MD5', username=user, password=secret)
            client = KazooClient(hosts, timeout=30, sasl_options=sasl, **tls)
            try:
                client.start(timeout=30)
                path = client.create('/k', sequence=True, acl=[make_acl('auth', '', all=True)])
                print(what, [f'{entry.id.scheme}:{entry.id.id}' for entry in client.get_acls(path)[0]])
            except Exception:
                print(what, 'refused')
            client.stop()

        show('sasl', plain, 'ann', password)
        show('wrong', plain, 'ann', 'guess')
        show('none', plain)
        show('tls', secure, use_ssl=True, ca=ca, certfile=keys, keyfile=keys)
        show('both', secure, 'bob', password, use_ssl=True, ca=ca, certfile=keys, keyfile=keys)
        """;

    private readonly Credentials _files = new();
    private readonly string _secure = $"{Host}:{Ports.Free()}";
    private IAsyncDisposable? _server;

    /// <summary>The server requires no login here, because kazoo 2.8 doesn't know the error −124, and hangs on it with
    /// either server.</summary>
    [OtherClients.Needs(PureSasl, "python3-pure-sasl"), Apache, Own]
    public async Task Kazoo_logs_in_with_SASL_and_with_a_certificate(string target)
    {
        var plain = await StartAsync(target);

        var output = await RunAsync(Cli.Wrap("/usr/bin/python3")
            .WithArguments(["-c", Kazoo, plain, _secure, _files.Trust, _files.Keys("CN=kazoo"), Password]));

        Assert.Equal("""
            sasl ['sasl:ann']
            wrong refused
            none refused
            tls ['x509:CN=kazoo']
            both ['x509:CN=kazoo', 'sasl:bob']

            """, output.StandardOutput);
    }

    [OtherClients.Needs("/usr/share/java/zookeeper.jar", "ZooKeeper"), Apache, Own]
    public async Task ZkCli_logs_in_with_SASL_over_TLS(string target)
    {
        await StartAsync(target, "enforce.auth.enabled=true", "enforce.auth.schemes=sasl,x509");

        var right = await ZkCliAsync(Password, "create /z data auth::cdrwa\ngetAcl /z\nwhoami\nquit\n");
        var wrong = await ZkCliAsync("guess", "get /z\nquit\n", after: "state:AuthFailed");

        Assert.Contains("'x509,'CN=cli\n: cdrwa\n'sasl,'ann\n: cdrwa\n", right, StringComparison.Ordinal);
        Assert.All(["ip: 127.0.0.1\n", "x509: CN=cli\n", "sasl: ann\n"],
            line => Assert.Contains(line, right, StringComparison.Ordinal));
        Assert.Contains("state:AuthFailed", wrong, StringComparison.Ordinal);
        Assert.DoesNotContain("\ndata\n", wrong, StringComparison.Ordinal);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _files.Dispose();
    }

    private static async Task<BufferedCommandResult> RunAsync(Command command)
    {
        using var limit = new CancellationTokenSource(Targets.LimitMs);
        return await command.WithValidation(CommandResultValidation.None).ExecuteBufferedAsync(limit.Token);
    }

    /// <summary>Runs zkCli's class directly, because Debian's script leaves out jars that TLS needs.</summary>
    /// <param name="after">What zkCli must print before it gets the commands. It prints events on another thread, for
    /// which it doesn't wait when it ends.</param>
    private async Task<string> ZkCliAsync(string password, string commands, string after = "")
    {
        var printed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var input = PipeSource.Create(async (stream, cancellation) =>
        {
            await printed.Task.WaitAsync(cancellation);
            await PipeSource.FromString(commands).CopyToAsync(stream, cancellation);
        });
        var lines = PipeTarget.ToDelegate(line =>
        {
            if (line.Contains(after, StringComparison.Ordinal)) printed.TrySetResult();
        });
        return (await RunAsync((input | Cli.Wrap("/usr/bin/java") | lines).WithArguments(
        [
            "-XX:TieredStopAtLevel=1", "-cp", ApacheZooKeeper.ClassPath, "-Dzookeeper.client.secure=true",
            "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            $"-Djava.security.auth.login.config={_files.Jaas(password)}",
            .. _files.Stores("-Dzookeeper.ssl.", _files.Keys("CN=cli")),
            "org.apache.zookeeper.ZooKeeperMain", "-server", _secure,
        ]))).StandardOutput;
    }

    /// <summary>Starts a server with SASL users and a secure port, and returns its plain address.</summary>
    private async Task<string> StartAsync(string target, params string[] more)
    {
        string[] lines =
        [
            .. _files.SecurePort, $"secureClientPort={_secure.Split(':')[1]}", Provider, "maxSessionTimeout=60000",
            "nio.sessionlessCnxnTimeout=60000", .. more,
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        ];
        if (target == nameof(ApacheZooKeeper))
        {
            var apache = await ApacheZooKeeper.StartAsync([_files.Users], lines);
            _server = apache;
            return apache.Connect;
        }
        var own = new ConfiguredServer(_files.Data, [.. lines, _files.Users]);
        _server = own;
        await own.ServingAsync();
        return $"{own.Address}";
    }
}
