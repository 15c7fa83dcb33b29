using System.Text.Json;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Logins;

namespace Reference.Broker.Logins;

/// <summary>Checks the signature and the claims of bearer tokens, as Kafka's validator does. A fault never quotes the
/// token.</summary>
internal sealed class BearerCheck(BearerSettings settings, SigningKeys keys, IClock clock)
{
    private const long MaxSeconds = 1L << 40;

    [Rule("SEC-SASL-6")]
    public async Task<BearerChecked> CheckAsync(string text)
    {
        if (BearerToken.Parse(text) is not { } token) return Refused("the token isn't a JWT");
        if (!SigningKey.Algorithms.Contains(token.Algorithm))
            return Refused(
                $"the token is unsigned, or its algorithm isn't one of {string.Join(", ", SigningKey.Algorithms)}");
        if (token.HasCriticalExtensions) return Refused("the token's header crit asks for an unknown extension");
        if (!(await keys.GetAsync(token.KeyId).ConfigureAwait(false)).Any(key => key.HasSigned(token)))
            return Refused($"no key of {settings.Keys} has signed the token. A key must be meant for the token's "
                + "algorithm, and one for RSA needs 2048 bits");
        try
        {
            return Check(token.Claims);
        }
        catch (Exception e) when (e is InvalidOperationException or FormatException)
        {
            return Refused("the token has a malformed claim");
        }
    }

    private BearerChecked Check(JsonElement claims)
    {
        var (issuer, audiences) = (claims.Text("iss"), claims.Texts("aud"));
        _ = (claims.Text("sub"), claims.Text("jti"));       // they must be texts, even if nothing uses them
        if (Trim(claims.Text(settings.SubjectClaim)) is not [_, ..] subject)
            return Refused($"the token has no claim {settings.SubjectClaim}");
        if (MsOf(claims, "exp") is not { } expiresMs || MsOf(claims, "iat") is not { } issuedMs)
            return Refused($"the token of {subject} lacks the claim exp or iat");
        if (issuedMs < 0) throw new FormatException();

        var (nowMs, skewMs, beginsMs) = (clock.WallMs, settings.SkewSeconds * 1000L, MsOf(claims, "nbf") ?? 0);
        if (nowMs >= expiresMs + skewMs)
            return Refused($"the token of {subject} expired {(nowMs - expiresMs) / 1000} s ago");
        if (nowMs < beginsMs - skewMs)
            return Refused($"the token of {subject} isn't valid for another {(beginsMs - nowMs) / 1000} s");
        if (expiresMs + skewMs < Math.Max(issuedMs, beginsMs))
            return Refused($"the token of {subject} ends before it begins");
        if (settings.Issuer is not null && issuer != settings.Issuer)
            return Refused($"the token of {subject} has the issuer {issuer}, not {settings.Issuer}");
        if (!(audiences?.Any(settings.Audiences.Contains) ?? settings.Audiences.IsEmpty))
            return Refused($"the token of {subject} has the audience [{string.Join(", ", audiences ?? [])}], which "
                + $"isn't in {LoginKeys.Audience.Name}");
        if (HasBadScope(claims))
            return Refused($"the token of {subject} has an empty or repeated value in its claim {settings.ScopeClaim}");

        return new(clock.NowMs, subject, expiresMs - nowMs + (nowMs < expiresMs ? 0 : skewMs), "");
    }

    private bool HasBadScope(JsonElement claims)
    {
        if (claims.Member(settings.ScopeClaim)?.ValueKind is not (JsonValueKind.String or JsonValueKind.Array))
            return false;
        var scopes = claims.Texts(settings.ScopeClaim)!.Select(Trim).ToList();
        return scopes.Contains("") || scopes.Distinct().Count() < scopes.Count;
    }

    private BearerChecked Refused(string fault) => new(clock.NowMs, null, 0, fault);

    private static long? MsOf(JsonElement claims, string name) => claims.Member(name)?.GetDouble() is { } seconds
        ? (long)Math.Clamp(seconds, -MaxSeconds, MaxSeconds) * 1000
        : null;

    /// <summary>Removes only what Java's <c>trim</c> removes, so that no other name becomes a user's.</summary>
    private static string? Trim(string? text) =>
        text?.AsSpan().IndexOfAnyExceptInRange('\0', ' ') is >= 0 and var first
            ? text[first..(text.AsSpan().LastIndexOfAnyExceptInRange('\0', ' ') + 1)]
            : text?[..0];
}
