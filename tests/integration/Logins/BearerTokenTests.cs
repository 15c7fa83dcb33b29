using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Hosting;
using static Reference.Integration.Logins.LoginPort;

namespace Reference.Integration.Logins;

/// <summary>Tests which bearer tokens a broker takes, and when it reads the keys that sign them.</summary>
[Trait("Rule", "SEC-SASL-6")]
public sealed class BearerTokenTests
{
    private const string Key = "sasl.oauthbearer.", Own = "listener.name.*." + Key;

    public static TheoryData<string> Prefixes => [Key, Prefix + "oauthbearer." + Key];

    [Theory]
    [InlineData("RS256", "User:alice"), InlineData("PS256", "User:alice"), InlineData("ES256", "User:alice")]
    [InlineData("none", "the token is unsigned"), InlineData("HS256", "its algorithm isn't one of")]
    public async Task Only_a_private_key_can_sign(string algorithm, string outcome)
    {
        using var port = await StartAsync();

        Assert.Contains(outcome, await TryAsync(port, port.Provider.Token("alice", algorithm: algorithm)));
    }

    [Theory]
    [InlineData("sub", null, "has no claim sub"), InlineData("sub", "\" \"", "has no claim sub")]
    [InlineData("exp", null, "lacks the claim exp"), InlineData("exp", "\"soon\"", "malformed claim")]
    [InlineData("exp", "-1", "expired"), InlineData("exp", "9000000000000000000", "User:alice")]
    [InlineData("iat", null, "lacks the claim exp or iat"), InlineData("nbf", "1900000000", "isn't valid for another")]
    [InlineData("iss", null, "has the issuer"), InlineData("iss", "\"x\"", "has the issuer x, not test-issuer")]
    [InlineData("aud", null, "has the audience []"), InlineData("aud", "\"kafka/\"", "has the audience [kafka/]")]
    [InlineData("aud", """["x","other"]""", "User:alice"), InlineData("exp", "1900000000.5", "User:alice")]
    public async Task Each_claim_is_checked(string claim, string? json, string outcome)
    {
        using var port = await StartAsync();
        var token = port.Provider.Token("alice", claims =>
        {
            if (json is null) claims.Remove(claim);
            else claims[claim] = JsonNode.Parse(json);
        });

        Assert.Contains(outcome, await TryAsync(port, token));
    }

    [Theory, MemberData(nameof(Prefixes))]
    [Trait("Setting", Key + "expected.issuer"), Trait("Setting", Own + "expected.issuer")]
    [Trait("Setting", Key + "expected.audience"), Trait("Setting", Own + "expected.audience")]
    [Trait("Setting", Key + "sub.claim.name"), Trait("Setting", Own + "sub.claim.name")]
    [Trait("Setting", Key + "clock.skew.seconds"), Trait("Setting", Own + "clock.skew.seconds")]
    public async Task The_settings_choose_the_claims(string prefix)
    {
        using var port = await StartAsync($"{prefix}expected.issuer=me", $"{prefix}expected.audience=us",
            $"{prefix}sub.claim.name=email", $"{prefix}clock.skew.seconds=100");
        var token = port.Provider.Token("alice", c => (c["iss"], c["aud"], c["email"]) = ("me", "us", "a@example"));

        port.Advance(3_699_000);
        Assert.Equal("User:a@example", await TryAsync(port, token));
        port.Advance(1000);
        Assert.Contains("expired 100 s ago", await TryAsync(port, token));
    }

    [Fact]
    public async Task Without_an_expected_audience_a_token_for_another_service_is_refused()
    {
        using var port = await StartAsync($"{Key}expected.audience=");

        Assert.Contains("has the audience [kafka]", await TryAsync(port, port.Provider.Token("alice")));
        Assert.Equal("User:alice", await TryAsync(port, port.Provider.Token("alice", c => c.Remove("aud"))));
    }

    [Theory, MemberData(nameof(Prefixes))]
    [Trait("Setting", Key + "jwks.endpoint.url"), Trait("Setting", Own + "jwks.endpoint.url")]
    [Trait("Setting", Key + "jwks.endpoint.refresh.ms"), Trait("Setting", Own + "jwks.endpoint.refresh.ms")]
    public async Task A_key_that_leaves_the_file_stops_counting_at_the_next_refresh(string prefix)
    {
        using var folder = new TemporaryFolder();
        using var port = new LoginPort();
        File.WriteAllText(folder.At("my keys.json"), port.Provider.Jwks);
        await port.OpenAsync(
            $"{prefix}jwks.endpoint.url=file:{folder.At("my%20keys.json")}", $"{prefix}jwks.endpoint.refresh.ms=5000");
        File.WriteAllText(folder.At("my keys.json"), """{"keys":[]}""");

        port.Advance(4999);
        Assert.Equal("User:alice", await TryAsync(port, port.Provider.Token("alice")));
        port.Advance(1);
        Assert.Contains("has signed the token", await TryAsync(port, port.Provider.Token("alice")));
        Assert.Empty(port.Provider.Asked);
    }

    [Fact]
    public async Task A_new_key_counts_at_once_and_the_old_ones_stay_while_the_provider_is_down()
    {
        using var port = await StartAsync();
        port.Provider.Curve = ("next", ECDsa.Create(ECCurve.NamedCurves.nistP256));

        Assert.Equal("User:alice", await TryAsync(port, port.Provider.Token("alice", algorithm: "ES256")));
        port.Provider.IsDown = true;
        port.Advance(3_600_000);
        Assert.Equal("User:alice", await TryAsync(port, port.Provider.Token("alice", algorithm: "ES256")));
        Assert.Contains("the HTTP status is 503", await port.Log.NextAsync());
    }

    [Theory, MemberData(nameof(Prefixes))]
    [Trait("Setting", Key + "jwks.endpoint.retry.backoff.ms"), Trait("Setting", Own + "jwks.endpoint.retry.backoff.ms")]
    [Trait("Setting", Key + "jwks.endpoint.retry.backoff.max.ms")]
    [Trait("Setting", Own + "jwks.endpoint.retry.backoff.max.ms")]
    public async Task Tokens_with_unknown_keys_cause_reads_only_after_growing_pauses(string prefix)
    {
        using var port = await StartAsync(
            $"{prefix}jwks.endpoint.retry.backoff.ms=1000", $"{prefix}jwks.endpoint.retry.backoff.max.ms=3000");
        using var foreign = new IdentityProvider(port);
        foreign.Curve = foreign.Curve with { Id = "foreign" };
        List<int> reads = [];

        for (var second = 0; second < 10; second++, port.Advance(1000))
        {
            await TryAsync(port, foreign.Token("eve", algorithm: "ES256"));
            reads.Add(port.Provider.Asked.Count - 1);
        }

        Assert.Equal([1, 2, 2, 3, 3, 3, 4, 4, 4, 5], reads);
    }

    [Fact, Trait("Advisory", "CVE-2025-27817")]
    public async Task A_broker_reaches_no_address_but_that_of_its_own_file()
    {
        using var port = new LoginPort();

        var error = await Assert.ThrowsAsync<UserError>(
            () => port.OpenAsync($"{Key}jwks.endpoint.url={port.Provider.UrlOf("moved?key=s3cret")}"));

        Assert.Equal($"{Key}jwks.endpoint.url: {port.Provider.UrlOf("moved")} can't be read: the HTTP status is 302",
            error.Message);
        Assert.Equal(["/moved"], port.Provider.Asked);
    }

    [Theory, InlineData("root:s3cret"), InlineData("""{"keys":"s3cret"""), Trait("Advisory", "CVE-2025-27817")]
    public async Task A_file_without_keys_stops_the_start_and_is_not_quoted(string content)
    {
        using var folder = new TemporaryFolder();
        using var port = new LoginPort();
        File.WriteAllText(folder.At("keys"), content);

        var error = await Assert.ThrowsAsync<UserError>(
            () => port.OpenAsync($"{Key}jwks.endpoint.url=file://{folder.At("keys")}"));

        Assert.Contains($"{folder.At("keys")} isn't a JWKS", error.Message);
        Assert.DoesNotContain("s3cret", error.Message);
    }

    /// <summary>Returns the principal, or the broker's line about the refusal.</summary>
    private static async Task<string> TryAsync(LoginPort port, string token)
    {
        try
        {
            using var connection = await port.ConnectAsync(SaslLogin.Bearer(_ => Task.FromResult(token)));
            return await WhoAmI(connection);
        }
        catch (LoginRefusedException)
        {
            return await port.Log.NextAsync();
        }
    }
}
