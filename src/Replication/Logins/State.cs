namespace Reference.Replication.Logins;

/// <summary>What a broker knows about the login of one connection. It holds no secret.</summary>
/// <param name="Phase">How far the login has come.</param>
/// <param name="Mechanism">The mechanism of the handshake, or an empty text before it.</param>
/// <param name="IsBare">Whether tokens travel without a request around them, as after handshake 0.</param>
/// <param name="User">The name that the client has proven, or null before its first login.</param>
/// <param name="ExpiresAtMs">When the login ends, or <see cref="Never"/>.</param>
/// <param name="Awaited">What the exchange waits for, or null outside of one.</param>
internal sealed partial record LoginState(
    LoginPhase Phase, string Mechanism, bool IsBare, string? User, long ExpiresAtMs, Awaited? Awaited) : IFingerprinted
{
    public const long Never = long.MaxValue;

    public static readonly LoginState Initial = new(LoginPhase.Greeting, "", false, null, Never, null);

    /// <summary>Whether the next frame is a token and has no header.</summary>
    public bool AwaitsBareToken => IsBare && Phase == LoginPhase.Exchanging;
}

internal abstract partial record Awaited : IFingerprinted;

internal sealed partial record FirstToken : Awaited;

/// <summary>The client's answer to a SCRAM challenge.</summary>
internal sealed partial record ScramProof(ScramGreeting Greeting, string Nonce, string Challenge) : Awaited;

/// <summary>The host's <see cref="BearerChecked"/>.</summary>
internal sealed partial record BearerVerdict(string AuthorizationId) : Awaited;

/// <summary>The client's confirmation that its bearer token was refused.</summary>
internal sealed partial record Resignation : Awaited;

/// <summary>How clients log in on one listener.</summary>
/// <param name="MaxLifetimesMs">The mechanisms on offer, each with its <c>connections.max.reauth.ms</c>. 0 means no
/// limit.</param>
internal sealed record LoginOffer(ImmutableSortedDictionary<string, long> MaxLifetimesMs);

/// <summary>The users that a listener knows at the moment of an input.</summary>
internal interface IAccounts
{
    /// <summary>A text that strangers don't know, and that is the same on all brokers of a cluster.</summary>
    string Seed { get; }

    /// <summary>Returns the password for PLAIN, or null if there is no such user.</summary>
    string? PasswordOf(string user);

    ScramCredential? CredentialOf(string user, ScramMechanism mechanism);
}

internal static class Mechanisms
{
    public const string Plain = "PLAIN", Bearer = "OAUTHBEARER";

    public static readonly ImmutableArray<string> All = [Plain, .. ScramMechanism.All.Select(m => m.Name), Bearer];
}
