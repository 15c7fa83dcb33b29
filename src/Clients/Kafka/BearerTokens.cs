using System.Text.Json;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Replication.Logins;

namespace Reference.Clients.Kafka;

/// <summary>Gets a client's bearer tokens: from a file that another program keeps fresh, or from an identity provider
/// by OAuth's grant <c>client_credentials</c> (KIP-768).</summary>
internal sealed class BearerTokens(OAuthEndpoint endpoint, Action<HttpRequestMessage>? ask, IClock clock)
{
    private const string UrlKey = "sasl.oauthbearer.token.endpoint.url";
    private const string HandlerKey = "sasl.login.callback.handler.class";

    /// <summary>A token serves for this share of its lifetime, so that a renewed login gets a newer one.</summary>
    private const double UsedShare = 0.5;

    public static readonly ImmutableArray<string> Keys = [UrlKey, HandlerKey];

    private Issued? _last;

    /// <exception cref="UserError">A setting is missing or wrong.</exception>
    public static BearerTokens Read(JaasEntry? entry, Func<string, string?> setting)
    {
        if (setting(HandlerKey)?.EndsWith(".OAuthBearerLoginCallbackHandler", StringComparison.Ordinal) == false)
            throw new UserError($"{HandlerKey} names a Java class, which can't be loaded: use {UrlKey} alone");
        var endpoint = OAuthEndpoint.Parse(UrlKey, setting(UrlKey) ?? throw new UserError(
            $"{UrlKey} is missing: OAUTHBEARER needs a signed token, from an identity provider or from a file:"));
        if (endpoint.IsFile) return new(endpoint, null, SystemClock.Instance);
        if (entry is null) throw new UserError($"{UrlKey} needs a login module with clientId and clientSecret");
        OAuthEndpoint.RefuseTlsOptions(entry);

        var client = SaslText.Encode($"{entry.Required("clientId")}:{entry.Required("clientSecret")}");
        Dictionary<string, string> form = new() { ["grant_type"] = "client_credentials" };
        if (entry.Options.TryGetValue("scope", out var scope)) form["scope"] = scope;
        return new(endpoint, Ask, SystemClock.Instance);

        void Ask(HttpRequestMessage request)
        {
            (request.Method, request.Content) = (HttpMethod.Post, new FormUrlEncodedContent(form));
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(client));
        }
    }

    /// <exception cref="IOException">No token can be had.</exception>
    public async Task<string> NextAsync(CancellationToken cancellation)
    {
        var nowMs = clock.NowMs;
        if (_last is { } last && nowMs < last.UsedUntilMs) return last.Token;
        var text = await endpoint.ReadAsync(ask, cancellation).ConfigureAwait(false);
        return endpoint.IsFile ? text.Trim() : (_last = Parse(text, nowMs)).Token;
    }

    private Issued Parse(string text, long nowMs)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            var seconds = json.RootElement.TryGetProperty("expires_in", out var given)
                && given.ValueKind == JsonValueKind.Number && given.TryGetInt32(out var number) ? number : 0;
            var token = json.RootElement.GetProperty("access_token").ToString();
            return new(token, nowMs + (long)(seconds * UsedShare * 1000));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new IOException($"the response of {endpoint} has no access_token");
        }
    }

    private sealed class Issued(string token, long usedUntilMs)
    {
        public string Token => token;

        public long UsedUntilMs => usedUntilMs;
    }
}
