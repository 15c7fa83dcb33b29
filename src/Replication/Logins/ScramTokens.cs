using System.Globalization;

namespace Reference.Replication.Logins;

/// <summary>The client's first token of SCRAM (RFC 5802): <c>n,a=authzid,n=user,r=nonce</c>.</summary>
/// <param name="User">The name that the client wants to prove.</param>
/// <param name="AuthorizationId">The name under which it wants to act, or an empty text.</param>
/// <param name="Nonce">The client's half of the nonce.</param>
/// <param name="Header">The token up to its second comma.</param>
/// <param name="Body">The rest of the token.</param>
internal sealed partial record ScramGreeting(
    string User, string AuthorizationId, string Nonce, string Header, string Body) : IFingerprinted
{
    /// <summary>
    /// Limits memory, because the broker stores this token until the client's next one, and echoes its nonce.
    /// </summary>
    private const int MaxLength = 4096;

    public string Text => Header + Body;

    /// <summary>The GS2 header in Base64. The client-final message repeats it, so that the proof covers it.</summary>
    public string Binding => Convert.ToBase64String(SaslText.Encode(Header));

    public static ScramGreeting Of(string user, string nonce, string authorizationId = "") =>
        new(user, authorizationId, nonce, authorizationId is "" ? "n,," : $"n,a={SaslText.Escape(authorizationId)},",
            $"n={SaslText.Escape(user)},r={nonce}");

    /// <summary>Parses a client-first message. Returns null if it is malformed or uses a delegation token.</summary>
    public static ScramGreeting? Parse(string token) =>
        token.Length <= MaxLength && SaslText.SplitHeader(token) is var (authorizationId, body)
        && body.Split(',') is [['n', '=', .. var name], ['r', '=', .. var nonce], .. var extensions]
        && SaslText.Unescape(name) is { } user && nonce.Length > 0 && nonce.All(c => c is > ' ' and <= '~')
        && !extensions.Contains("tokenauth=true", StringComparer.OrdinalIgnoreCase)
            ? new(user, authorizationId, nonce, token[..^body.Length], body)
            : null;
}

/// <summary>The broker's first token: <c>r=nonce,s=salt,i=iterations</c>.</summary>
internal sealed record ScramChallenge(string Nonce, byte[] Salt, int Iterations)
{
    public string Text =>
        string.Create(CultureInfo.InvariantCulture, $"r={Nonce},s={Convert.ToBase64String(Salt)},i={Iterations}");

    public static ScramChallenge? Parse(string token) =>
        token.Split(',') is [['r', '=', .. var nonce], ['s', '=', .. var salt], ['i', '=', .. var count], ..]
        && SaslText.FromBase64(salt) is { } bytes
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            ? new(nonce, bytes, iterations)
            : null;
}

/// <summary>The client's last token: <c>c=header,r=nonce,p=proof</c>.</summary>
/// <param name="Binding">See <see cref="ScramGreeting.Binding"/>.</param>
/// <param name="Nonce">Both halves of the nonce.</param>
/// <param name="Start">The token up to its proof.</param>
/// <param name="Proof">The client's key, hidden by a signature of the exchange.</param>
internal sealed record ScramAnswer(string Binding, string Nonce, string Start, byte[] Proof)
{
    public string Text => $"{Start},p={Convert.ToBase64String(Proof)}";

    /// <summary>Returns the answer of a client that knows the password.</summary>
    public static ScramAnswer Of(
        ScramMechanism mechanism, byte[] saltedPassword, ScramGreeting greeting, string challenge, string nonce)
    {
        var unsigned = new ScramAnswer(greeting.Binding, nonce, $"c={greeting.Binding},r={nonce}", []);
        var key = mechanism.ClientKey(saltedPassword);
        return unsigned with
        {
            Proof = mechanism.Mask(key, mechanism.Hash(key), unsigned.Transcript(greeting, challenge)),
        };
    }

    public static ScramAnswer? Parse(string token) =>
        token.LastIndexOf(",p=", StringComparison.Ordinal) is > 0 and var at
        && token[..at].Split(',', 3) is [['c', '=', .. var binding], ['r', '=', .. var nonce], ..]
        && SaslText.FromBase64(token[(at + ",p=".Length)..]) is { } proof
            ? new(binding, nonce, token[..at], proof)
            : null;

    /// <summary>Returns SCRAM's AuthMessage, which both client and broker sign.</summary>
    public string Transcript(ScramGreeting greeting, string challenge) => $"{greeting.Body},{challenge},{Start}";
}
