using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Logins;

namespace Reference.Broker.Logins;

/// <summary>Checks the signature and the claims of bearer tokens. A fault never quotes the token.</summary>
internal sealed class BearerCheck(BearerSettings settings, SigningKeys keys, IClock clock)
{
    private const int MaxTokenLength = 128 * 1024;

    /// <summary>With a symmetric algorithm, a public key would serve as the secret.</summary>
    private static readonly string[] Algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new();

    [Rule("SEC-SASL-6")]
    public async Task<BearerChecked> CheckAsync(string text)
    {
        if (Parse(text) is not { } token) return Refused("the token isn't a JWT, or has a malformed claim");
        if (!Algorithms.Contains(token.Alg))
            return Refused($"the token is unsigned, or its algorithm isn't one of {string.Join(", ", Algorithms)}");
        if (!await IsSignedAsync(token).ConfigureAwait(false))
            return Refused($"no key of {settings.Keys} has signed the token");
        if (!token.TryGetPayloadValue(settings.SubjectClaim, out string? subject) || string.IsNullOrWhiteSpace(subject))
            return Refused($"the token has no claim {settings.SubjectClaim}");
        if (!TryTime(token, "exp", out var expiresMs) || !TryTime(token, "iat", out _))
            return Refused($"the token of {subject} lacks the claim exp or iat");

        var (nowMs, skewMs) = (clock.WallMs, settings.SkewSeconds * 1000L);
        if (nowMs >= expiresMs + skewMs)
            return Refused($"the token of {subject} expired {(nowMs - expiresMs) / 1000} s ago");
        if (TryTime(token, "nbf", out var beginsMs) && nowMs < beginsMs - skewMs)
            return Refused($"the token of {subject} isn't valid for another {(beginsMs - nowMs) / 1000} s");
        if (settings.Issuer is not null && token.Issuer != settings.Issuer)
            return Refused($"the token of {subject} has the issuer {token.Issuer}, not {settings.Issuer}");
        if (settings.Audiences.IsEmpty ? token.Audiences.Any() : !token.Audiences.Any(settings.Audiences.Contains))
            return Refused($"the token of {subject} has the audience [{string.Join(", ", token.Audiences)}], which "
                + $"isn't in {LoginKeys.Audience.Name}");

        return new(clock.NowMs, subject, expiresMs - nowMs + (nowMs < expiresMs ? 0 : skewMs), "");
    }

    private BearerChecked Refused(string fault) => new(clock.NowMs, null, 0, fault);

    private static JsonWebToken? Parse(string text)
    {
        // Five parts would be an encrypted token, which can be compressed too.
        if (text.Length > MaxTokenLength || text.AsSpan().Count('.') != 2) return null;
        try
        {
            var token = new JsonWebToken(text);
            _ = (token.Alg, token.Kid, token.Issuer, token.Audiences);
            return token;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;    // the library has many kinds of errors, and reads some parts only when they are asked for
        }
    }

    /// <summary>The library checks only the signature, because it would judge times by the machine's clock.</summary>
    private async Task<bool> IsSignedAsync(JsonWebToken token)
    {
        var rules = new TokenValidationParameters
        {
            IssuerSigningKeys = await keys.GetAsync(token.Kid).ConfigureAwait(false),
            ValidAlgorithms = Algorithms,
            RequireSignedTokens = true,
            ValidateLifetime = false,
            ValidateIssuer = false,
            ValidateAudience = false,
        };
        return (await _handler.ValidateTokenAsync(token, rules).ConfigureAwait(false)).IsValid;
    }

    private static bool TryTime(JsonWebToken token, string claim, out long ms)
    {
        const long MaxSeconds = 1L << 40;
        var isGiven = token.TryGetPayloadValue(claim, out long seconds);
        ms = Math.Clamp(seconds, 0, MaxSeconds) * 1000;
        return isGiven;
    }
}
