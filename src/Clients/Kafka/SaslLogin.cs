using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Reports that a broker has refused a login, or has failed to prove that it knows the user. Trying again
/// helps only after the credentials have changed.</summary>
public sealed class LoginRefusedException(ErrorCode error, string message) : IOException(message)
{
    public ErrorCode Error { get; } = error;
}

/// <summary>A SASL mechanism with a client's credentials. <see cref="SaslNetwork"/> logs in with it.</summary>
public abstract class SaslLogin
{
    private const string MechanismKey = "sasl.mechanism", JaasKey = "sasl.jaas.config";

    /// <summary>The client settings that <see cref="Read"/> obeys.</summary>
    internal static readonly ImmutableArray<string> Keys = [MechanismKey, JaasKey, .. BearerTokens.Keys];

    private protected SaslLogin(string mechanism) => Mechanism = mechanism;

    /// <summary>Sends a token, and returns the broker's.</summary>
    private protected delegate Task<string> Exchange(string token);

    /// <summary>The mechanism's name, such as <c>SCRAM-SHA-256</c>.</summary>
    public string Mechanism { get; }

    /// <summary>The user's name with PLAIN, and otherwise null.</summary>
    internal virtual string? User => null;

    /// <summary>Sends the password itself, so it needs TLS on a network that others can read.</summary>
    public static SaslLogin Plain(string user, string password) => new PlainLogin(user, password);

    public static SaslLogin ScramSha256(string user, string password) =>
        new ScramLogin(ScramMechanism.Sha256, user, password);

    public static SaslLogin ScramSha512(string user, string password) =>
        new ScramLogin(ScramMechanism.Sha512, user, password);

    /// <summary>Logs in with OAUTHBEARER. The function is asked for a token at each login.</summary>
    public static SaslLogin Bearer(Func<CancellationToken, Task<string>> token) => new BearerLogin(token);

    /// <summary>Reads the settings of a Java client. Without <c>sasl.jaas.config</c>, the credentials come from the
    /// section <c>KafkaClient</c> of the JAAS file that <c>KAFKA_OPTS</c> names.</summary>
    /// <exception cref="UserError">A setting is missing or wrong. The message shows no secret.</exception>
    internal static SaslLogin Read(Func<string, string?> setting)
    {
        var mechanism = setting(MechanismKey)?.ToUpperInvariant();
        if (mechanism is null || !Mechanisms.All.Contains(mechanism))
            throw new UserError($"{MechanismKey} must be one of {string.Join(", ", Mechanisms.All)}");
        var entry = setting(JaasKey) is { Length: > 0 } text
            ? JaasEntry.Parse(text, JaasKey)
            : JaasFile.Find(null, JavaOptions.OfKafka())?.Section("KafkaClient").FirstOrDefault();
        return Of(mechanism, entry, setting, JaasKey);
    }

    /// <param name="mechanism">One of <see cref="Mechanisms.All"/>.</param>
    /// <param name="entry">The login module with the credentials.</param>
    /// <param name="setting">Returns the other settings of OAUTHBEARER.</param>
    /// <param name="jaasKey">The key to name if the login module is missing.</param>
    internal static SaslLogin Of(string mechanism, JaasEntry? entry, Func<string, string?> setting, string jaasKey)
    {
        if (mechanism == Mechanisms.Bearer) return Bearer(BearerTokens.Read(entry, setting).NextAsync);
        if (entry is null)
            throw new UserError($"{jaasKey} is missing: write {jaasKey}={ModuleOf(mechanism)} required "
                + "username=\"…\" password=\"…\";");
        var (user, password) = (entry.Required("username"), entry.Required("password"));
        if (ScramMechanism.Find(mechanism) is { } scram) return new ScramLogin(scram, user, password);
        return Plain(user, password);
    }

    /// <summary>Returns Kafka's login module for a mechanism.</summary>
    internal static string ModuleOf(string mechanism) => "org.apache.kafka.common.security." + mechanism switch
    {
        Mechanisms.Plain => "plain.PlainLoginModule",
        Mechanisms.Bearer => "oauthbearer.OAuthBearerLoginModule",
        _ => "scram.ScramLoginModule",
    };

    /// <summary>Logs in, and returns the login's lifetime, or 0 if it never expires.</summary>
    internal async Task<long> RunAsync(ILoginChannel channel, CancellationToken cancellation)
    {
        var offer = await channel.Send(Apis.SaslHandshake, new() { Mechanism = Mechanism }).ConfigureAwait(false);
        if (offer.Error != ErrorCode.None)
            throw Refusal(offer.Error, offer.Error == ErrorCode.UnsupportedSaslMechanism
                ? $"its listener offers only {string.Join(", ", offer.Mechanisms)}"
                : "its listener doesn't use SASL");
        long lifetimeMs = 0;
        if (await ProveAsync(SendAsync, cancellation).ConfigureAwait(false) is { } fault)
            throw new LoginRefusedException(ErrorCode.SaslAuthenticationFailed,
                $"the login with {Mechanism} at {channel.Remote} has failed: {fault}");
        return lifetimeMs;

        async Task<string> SendAsync(string token)
        {
            var response = await channel.Send(Apis.SaslAuthenticate, new() { AuthBytes = SaslText.Encode(token) })
                .ConfigureAwait(false);
            if (response.Error != ErrorCode.None) throw Refusal(response.Error, response.ErrorMessage ?? "");
            lifetimeMs = response.SessionLifetimeMs;
            return SaslText.Decode(response.AuthBytes) ?? throw new IOException("the broker's token isn't UTF-8");
        }

        LoginRefusedException Refusal(ErrorCode error, string why) =>
            new(error, $"{channel.Remote} refuses the login with {Mechanism} ({error}): {Properties.Shown(why)}");
    }

    /// <summary>Exchanges the mechanism's tokens. Returns what is wrong with the broker's, or null.</summary>
    private protected abstract Task<string?> ProveAsync(Exchange exchange, CancellationToken cancellation);

    private sealed class PlainLogin(string user, string password) : SaslLogin(Mechanisms.Plain)
    {
        internal override string User => user;

        private protected override async Task<string?> ProveAsync(Exchange exchange, CancellationToken cancellation)
        {
            await exchange($"\0{user}\0{password}").ConfigureAwait(false);
            return null;
        }
    }

    private sealed class BearerLogin(Func<CancellationToken, Task<string>> token) : SaslLogin(Mechanisms.Bearer)
    {
        private protected override async Task<string?> ProveAsync(Exchange exchange, CancellationToken cancellation)
        {
            var bearer = await token(cancellation).ConfigureAwait(false);
            if (await exchange($"n,,\u0001auth=Bearer {bearer}\u0001\u0001").ConfigureAwait(false) is "") return null;
            await exchange("\u0001").ConfigureAwait(false);
            return "the broker doesn't take the token";
        }
    }
}
