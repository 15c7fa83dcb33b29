using System.Collections.Concurrent;
using System.Net;
using Reference.Broker.Connections;
using Reference.Broker.Logins;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>A broker's port with SASL, with a clock that the test moves. Instead of a broker, a handler stands behind
/// it that tells each caller its principal. The users are alice and bob.</summary>
internal sealed class LoginPort : IRequestHandler, IAccounts, IClock, IDisposable
{
    public const string Prefix = "listener.name.sasl.";
    public const string PlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    private readonly ManualClock _clock = new();
    private readonly ConcurrentQueue<long> _delays = [];
    private KafkaServer? _server;
    private ListenerLogins _settings = null!;

    public LoginPort() => Provider = new(this);

    public static TheoryData<string> AllMechanisms => [.. Mechanisms.All];

    public IdentityProvider Provider { get; }

    public WarningLog Log { get; } = new();

    public int Port { get; private set; }

    /// <summary>The requests that have passed the login.</summary>
    public ConcurrentQueue<Message> Handled { get; } = [];

    public string Seed => "the cluster's id";

    public long NowMs => _clock.NowMs;

    public long NowUs => _clock.NowUs;

    public long WallMs => 1_800_000_000_000 + _clock.WallMs;

    public static string PasswordOf(string user) => $"pä$$,={user}";

    /// <summary>Reads a broker's file whose listener <c>SASL</c> uses SASL.</summary>
    public static BrokerSettings Read(params IEnumerable<string> lines) => BrokerSettings.From(Properties.Parse(
        "server.properties",
        [
            "zookeeper.connect=127.0.0.1:1", "listeners=PLAINTEXT://127.0.0.1:0,SASL://127.0.0.1:0",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT", .. lines, "log.dirs=data",
        ]));

    /// <summary>The lines that offer all mechanisms on a listener.</summary>
    public static string[] Lines(IdentityProvider provider, string prefix = Prefix) =>
    [
        $"sasl.enabled.mechanisms={string.Join(',', Mechanisms.All)}",
        $"{prefix}plain.sasl.jaas.config={PlainModule} username=alice password=\"{PasswordOf("alice")}\" "
            + $"user_alice=\"{PasswordOf("alice")}\" user_bob=\"{PasswordOf("bob")}\";",
        $"sasl.oauthbearer.jwks.endpoint.url={provider.UrlOf("jwks")}",
        $"sasl.oauthbearer.expected.issuer={IdentityProvider.Issuer}",
        $"sasl.oauthbearer.expected.audience=other,{IdentityProvider.Audience}",
    ];

    /// <summary>Returns the login of a user, which is wrong if it has another's password or a forged token.</summary>
    public static SaslLogin Login(IdentityProvider provider, string mechanism, string user, bool isRight = true)
    {
        var password = PasswordOf(isRight ? user : "mallory");
        return mechanism switch
        {
            Mechanisms.Plain => SaslLogin.Plain(user, password),
            "SCRAM-SHA-256" => SaslLogin.ScramSha256(user, password),
            "SCRAM-SHA-512" => SaslLogin.ScramSha512(user, password),
            _ => SaslLogin.Bearer(_ => Task.FromResult(isRight ? provider.Token(user) : Forged(provider, user))),
        };
    }

    /// <summary>Returns a user's token with the signature of another's.</summary>
    public static string Forged(IdentityProvider provider, string user) =>
        $"{string.Join('.', provider.Token(user).Split('.')[..2])}.{provider.Token("mallory").Split('.')[2]}";

    public static async Task<string> WhoAmI(KafkaConnection connection) =>
        (await connection.Send(Apis.Metadata, new() { Topics = [] })).ClusterId!;

    /// <summary>Returns null if the broker closes the connection.</summary>
    public static async Task<string?> WhoAmI(RawClient client) =>
        (await client.Send(Apis.Metadata, new() { Topics = [] }, 2))?.ClusterId;

    public static async Task<LoginPort> StartAsync(params string[] lines)
    {
        var port = new LoginPort();
        await port.OpenAsync(lines);
        return port;
    }

    public async Task OpenAsync(params string[] lines)
    {
        _settings = Read([.. Lines(Provider), "connection.failed.authentication.delay.ms=0", .. lines])
            .Logins.Listeners["SASL"];
        var desk = await new LoginDesk("SASL", _settings, this, new AuditLog(Log.Factory, this), this).OpenAsync(Log);
        _server = new(TcpNetwork.Instance, this, 1 << 20, -1, new(1 << 26, "queued.max.bytes", this, Log), this, Log)
        {
            Logins = ImmutableDictionary<string, LoginDesk>.Empty.Add("SASL", desk),
        };
        Port = _server.Listen(new(IPAddress.Loopback, 0), "SASL").Port;
        _ = _server.RunAsync();
    }

    public SaslLogin Login(string mechanism, string user, bool isRight = true) =>
        Login(Provider, mechanism, user, isRight);

    public Task<KafkaConnection> ConnectAsync(SaslLogin login) => KafkaConnection.ConnectAsync(
        new SaslNetwork(TcpNetwork.Instance, login, this), "127.0.0.1", Port, "test", default);

    /// <summary>Connects a client that logs in once, if it has a login, and does nothing else by itself.</summary>
    public Task<RawClient> RawAsync(SaslLogin? login = null) =>
        RawClient.ConnectAsync(Port, login is null ? null : new SaslNetwork(TcpNetwork.Instance, login, this));

    public void Advance(long ms) => _clock.Advance(ms);

    /// <summary>Waits until the port has begun to wait for so long.</summary>
    public Task UntilWaits(long ms) => Operator.Until(() => Task.FromResult(_delays.Contains(ms)));

    public Task Delay(long ms, CancellationToken cancellation)
    {
        var delay = ms == 0 ? Task.CompletedTask : _clock.Delay(ms, cancellation);
        _delays.Enqueue(ms);
        return delay;
    }

    string? IAccounts.PasswordOf(string user) => _settings.Passwords.GetValueOrDefault(user);

    public ScramCredential? CredentialOf(string user, ScramMechanism mechanism)
    {
        if (user is not ("alice" or "bob" or "a,b=ü")) return null;
        var salt = mechanism.Hash(SaslText.Encode(user))[..ScramCredential.SaltBytes];
        var salted = ScramPasswords.Salted(mechanism, PasswordOf(user), salt, 4096);
        return ScramCredential.Of(mechanism, salted, salt, 4096);
    }

    public ValueTask<Message?> Handle(Api api, Message request, Caller caller)
    {
        if (request is ApiVersionsRequest) return new(ApiVersionsAnswer.All());
        Handled.Enqueue(request);
        return new(request is ProduceRequest ? null : new MetadataResponse { ClusterId = caller.Principal });
    }

    public void Dispose()
    {
        _server?.Dispose();
        Provider.Dispose();
    }
}
