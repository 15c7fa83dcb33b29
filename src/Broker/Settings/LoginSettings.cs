using Reference.Clients.Kafka;
using Reference.Replication.Logins;

namespace Reference.Broker.Settings;

/// <summary>A broker's settings for SASL.</summary>
internal sealed record LoginSettings
{
    public static readonly LoginSettings None = new();

    /// <summary>How clients log in, for each listener that uses SASL.</summary>
    public ImmutableDictionary<string, ListenerLogins> Listeners { get; init; } = [];

    /// <summary>How this broker logs in at others, for each such listener that brokers use among themselves.</summary>
    public ImmutableDictionary<string, SaslLogin> Own { get; init; } = [];

    /// <summary>The keys of the broker's file that apply to one of these listeners.</summary>
    public ImmutableHashSet<string> Keys { get; init; } = [];

    /// <summary>Returns why a key of SASL has no effect, or null if it has one or is another key.</summary>
    public string? WhyUnused(string key) => !LoginKeys.Contains(key) || Keys.Contains(key) ? null
        : Listeners.IsEmpty ? "no listener uses SASL" : "they belong to no mechanism that a listener uses in that way";
}

/// <summary>How clients log in on one listener.</summary>
internal sealed record ListenerLogins(LoginOffer Offer)
{
    public const int DefaultFailureDelayMs = 100, DefaultTimeoutMs = 10_000, DefaultMaxFrameBytes = 512 * 1024;

    /// <summary>The users of PLAIN, with their passwords.</summary>
    public ImmutableSortedDictionary<string, string> Passwords { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Null unless the listener offers OAUTHBEARER.</summary>
    public BearerSettings? Bearer { get; init; }

    public int FailureDelayMs { get; init; } = DefaultFailureDelayMs;

    public int TimeoutMs { get; init; } = DefaultTimeoutMs;

    public int MaxFrameBytes { get; init; } = DefaultMaxFrameBytes;
}

/// <summary>Which bearer tokens a listener takes.</summary>
/// <param name="Keys">Where the identity provider's public keys are, as a JWKS.</param>
internal sealed record BearerSettings(OAuthEndpoint Keys)
{
    public const int DefaultSkewSeconds = 30, DefaultMinPauseMs = 100, DefaultMaxPauseMs = 10_000;
    public const int DefaultRefreshMs = 3_600_000;
    public const string DefaultSubjectClaim = "sub", DefaultScopeClaim = "scope";

    /// <summary>A token must name one of these, or none at all if the list is empty.</summary>
    public ImmutableArray<string> Audiences { get; init; } = [];

    /// <summary>Null stands for any issuer.</summary>
    public string? Issuer { get; init; }

    public string SubjectClaim { get; init; } = DefaultSubjectClaim;

    public string ScopeClaim { get; init; } = DefaultScopeClaim;

    public int SkewSeconds { get; init; } = DefaultSkewSeconds;

    /// <summary>The age at which the keys are read again.</summary>
    public long RefreshMs { get; init; } = DefaultRefreshMs;

    /// <summary>The pause between two reads of the keys. It doubles while they bring nothing new.</summary>
    public (long Min, long Max) PauseMs { get; init; } = (DefaultMinPauseMs, DefaultMaxPauseMs);
}
