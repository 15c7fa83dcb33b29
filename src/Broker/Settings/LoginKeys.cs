using System.Globalization;
using Reference.Hosting;
using static Reference.Kernel.SettingForm;

namespace Reference.Broker.Settings;

/// <summary>The keys of <see cref="LoginSettings"/>.</summary>
internal static class LoginKeys
{
    public const string Jaas = "sasl.jaas.config";

    private const string OAuth = "sasl.oauthbearer.";

    public static readonly Setting Enabled = Row("sasl.enabled.mechanisms", "GSSAPI",
        "The mechanisms of a listener with SASL: `PLAIN`, `SCRAM-SHA-256`, `SCRAM-SHA-512`, `OAUTHBEARER`.");

    public static readonly Setting BetweenBrokers =
        Row("sasl.mechanism.inter.broker.protocol", "GSSAPI", "The mechanism with which the broker logs in at others.");

    public static readonly Setting ToControllers = Row("sasl.mechanism.controller.protocol", "GSSAPI",
        "The mechanism with which a node logs in at controllers: `PLAIN` or `OAUTHBEARER`.");

    public static readonly Setting MaxLifetime = Number("connections.max.reauth.ms", Long(0), 0,
        "How long a login lasts until the client must renew it. 0 means for ever.");

    public static readonly Setting FailureDelay = Number("connection.failed.authentication.delay.ms", Int(0),
        ListenerLogins.DefaultFailureDelayMs, "How long a client waits for the refusal of its login.");

    public static readonly Setting Timeout = Number("connection.authentication.timeout.ms", Int(1),
        ListenerLogins.DefaultTimeoutMs, "How long a connection may take to log in. Kafka has no such key.");

    public static readonly Setting MaxFrame = Number("sasl.server.max.receive.size", Int(1),
        ListenerLogins.DefaultMaxFrameBytes, "The size of the longest request before a login.");

    public static readonly Setting Jwks = Row(OAuth + "jwks.endpoint.url", null,
        "Where the keys that sign bearer tokens are: `https://`, `http://` or `file:`.");

    public static readonly Setting JwksRefresh = Number(OAuth + "jwks.endpoint.refresh.ms", Long(1),
        BearerSettings.DefaultRefreshMs, "The age at which those keys are read again.");

    public static readonly Setting MinPause = Number(OAuth + "jwks.endpoint.retry.backoff.ms", Long(1, int.MaxValue),
        BearerSettings.DefaultMinPauseMs, "The first pause between two reads, after a failure or an unknown key.");

    public static readonly Setting MaxPause = Number(OAuth + "jwks.endpoint.retry.backoff.max.ms",
        Long(1, int.MaxValue), BearerSettings.DefaultMaxPauseMs, "The longest such pause.");

    public static readonly Setting Audience =
        Row(OAuth + "expected.audience", null, "A token must name one of these. If missing, it must name none.");

    public static readonly Setting Issuer = Row(OAuth + "expected.issuer", null, "The issuer that a token must name.");

    public static readonly Setting SubjectClaim =
        Row(OAuth + "sub.claim.name", BearerSettings.DefaultSubjectClaim, "The claim that names the user.");

    public static readonly Setting ScopeClaim = Row(OAuth + "scope.claim.name", BearerSettings.DefaultScopeClaim,
        "The claim with the scope, which must be missing or well-formed. It grants nothing: ACLs do.");

    public static readonly Setting Skew = Number(OAuth + "clock.skew.seconds", Int(0),
        BearerSettings.DefaultSkewSeconds, "How far the issuer's clock may differ from the broker's.");

    public static readonly Setting TokenUrl =
        Row(OAuth + "token.endpoint.url", null, "Where the broker gets its own token, to log in at others.");

    /// <summary>Only Kafka's own classes may be named, whose work this broker does anyway.</summary>
    public static readonly ImmutableArray<string> Classes =
    [
        "sasl.server.callback.handler.class", "sasl.login.callback.handler.class",
        "sasl.client.callback.handler.class", "sasl.login.class",
    ];

    public static readonly SettingTable Table = new(Rows());

    public static bool Contains(string key) => Table.Find(key) is not null;

    private static Setting[] Rows() =>
    [
        BetweenBrokers, ToControllers,
        Row($"listener.name.*.{Jaas}", null, "The login module of a listener and a mechanism, as in "
            + "`listener.name.external.plain.sasl.jaas.config`. It has PLAIN's users and the broker's own login."),
        .. OfListeners(),
        .. OfListeners().Select(row =>
            Row($"listener.name.*.{row.Name}", null, $"Like `{row.Name}`, for one listener.") with { Form = row.Form }),
    ];

    private static Setting[] OfListeners() =>
    [
        Enabled, MaxLifetime, FailureDelay, Timeout, MaxFrame,
        Jwks, JwksRefresh, MinPause, MaxPause, Audience, Issuer, SubjectClaim, ScopeClaim, Skew, TokenUrl,
    ];

    private static Setting Row(string name, string? otherwise, string meaning) =>
        Setting.Obeyed(name, otherwise, meaning);

    private static Setting Number(string name, SettingForm form, long otherwise, string meaning) =>
        Row(name, otherwise.ToString(CultureInfo.InvariantCulture), meaning) with { Form = form };
}
