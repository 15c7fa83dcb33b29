using Reference.Clients.Kafka;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Logins.LoginPort;

namespace Reference.Integration.Logins;

/// <summary>Tests how logins expire and are renewed, and the limits on time and size before them.</summary>
public sealed class Lifetimes
{
    private const string OneMinute = "connections.max.reauth.ms=60000";

    [Theory, Trait("Rule", "SEC-SASL-8")]
    [Trait("Setting", "connections.max.reauth.ms"), Trait("Setting", "listener.name.*.connections.max.reauth.ms")]
    [InlineData(OneMinute), InlineData(Prefix + OneMinute), InlineData(Prefix + "plain." + OneMinute)]
    public async Task A_login_ends_after_the_lifetime_that_the_client_was_told(string line)
    {
        using var port = await StartAsync(line);
        using var client = await port.RawAsync();
        await client.HandshakeAsync("PLAIN");

        Assert.Equal(60_000, (await client.TokenAsync(Plain("alice"))).LifetimeMs);
        port.Advance(59_999);
        Assert.Equal("User:alice", await WhoAmI(client));
        port.Advance(1);
        Assert.Null(await WhoAmI(client));
        Assert.Contains("the login of alice has expired", await port.Log.NextAsync());
    }

    [Theory, Trait("Rule", "SEC-SASL-8")]
    [InlineData(0, 100, 100_000), InlineData(60_000, 100, 60_000), InlineData(60_000, 10, 10_000)]
    [InlineData(0, 0, 30_000), InlineData(0, -29, 1000)]
    public async Task A_login_ends_with_its_bearer_token(int maxMs, int seconds, int expectedMs)
    {
        using var port = await StartAsync($"connections.max.reauth.ms={maxMs}");
        using var client = await port.RawAsync();
        await client.HandshakeAsync("OAUTHBEARER");
        var token = port.Provider.Token("alice", claims => claims["exp"] = port.WallMs / 1000 + seconds);

        Assert.Equal(expectedMs, (await client.TokenAsync($"n,,\u0001auth=Bearer {token}\u0001\u0001")).LifetimeMs);
        port.Advance(expectedMs);
        Assert.Null(await WhoAmI(client));
    }

    [Theory, InlineData("alice", true), InlineData("bob", false), Trait("Rule", "SEC-SASL-9")]
    public async Task An_expired_login_can_be_renewed_but_only_by_its_user(string user, bool succeeds)
    {
        using var port = await StartAsync(OneMinute);
        using var client = await port.RawAsync(port.Login("PLAIN", "alice"));
        port.Advance(100_000);

        await client.HandshakeAsync("PLAIN");
        var (error, _, _) = await client.TokenAsync(Plain(user));

        Assert.Equal(succeeds ? ErrorCode.None : ErrorCode.SaslAuthenticationFailed, error);
        if (succeeds) Assert.Equal("User:alice", await WhoAmI(client));
        else Assert.Contains("alice tried to renew its login as bob", await port.Log.NextAsync());
    }

    [Fact, Trait("Rule", "SEC-SASL-2")]
    public async Task A_renewal_keeps_its_mechanism()
    {
        using var port = await StartAsync(OneMinute);
        using var client = await port.RawAsync(port.Login("SCRAM-SHA-256", "alice"));

        Assert.Equal(ErrorCode.IllegalSaslState, (await client.HandshakeAsync("PLAIN")).Error);
        Assert.Null(await client.ReadAsync());
    }

    [Theory, MemberData(nameof(AllMechanisms), MemberType = typeof(LoginPort))]
    public async Task Our_client_renews_its_login_and_keeps_its_requests_in_order(string mechanism)
    {
        using var port = await StartAsync(OneMinute);
        using var connection = await port.ConnectAsync(port.Login(mechanism, "alice"));

        for (var round = 0; round < 3; round++)
        {
            port.Advance(50_000);
            var numbers = Enumerable.Range(round * 100, 100);
            await Task.WhenAll([.. numbers.Select(n => connection.SendWithoutAcks(new() { Acks = 0, TimeoutMs = n }))]);
            Assert.Equal("User:alice", await WhoAmI(connection));
        }

        Assert.Equal(Enumerable.Range(0, 300), port.Handled.OfType<ProduceRequest>().Select(r => r.TimeoutMs));
    }

    [Fact]
    public async Task Requests_that_wait_for_a_renewal_fail_with_its_refusal()
    {
        using var port = await StartAsync(OneMinute);
        var token = port.Provider.Token("alice");
        using var connection = await port.ConnectAsync(SaslLogin.Bearer(_ => Task.FromResult(token)));
        port.Advance(2 * 3_600_000);

        var failure = await Assert.ThrowsAnyAsync<IOException>(() => WhoAmI(connection));

        Assert.True(connection.IsBroken, failure.Message);
        Assert.Contains("the token of alice expired 3600 s ago", await port.Log.NextAsync());
        Assert.Empty(port.Handled);
    }

    [Theory, InlineData(""), InlineData(Prefix), Trait("Rule", "SEC-SASL-10")]
    [Trait("Setting", "connection.failed.authentication.delay.ms")]
    [Trait("Setting", "listener.name.*.connection.failed.authentication.delay.ms")]
    public async Task A_refusal_waits_for_the_delay(string prefix)
    {
        using var port = await StartAsync($"{prefix}connection.failed.authentication.delay.ms=777");
        using var client = await port.RawAsync();
        await client.HandshakeAsync("PLAIN");

        var answer = client.TokenAsync("\0alice\0wrong");
        await port.UntilWaits(777);

        Assert.False(answer.IsCompleted);
        port.Advance(777);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, (await answer).Error);
    }

    [Theory, InlineData(""), InlineData(Prefix), Trait("Rule", "SEC-SASL-11")]
    [Trait("Setting", "connection.authentication.timeout.ms")]
    [Trait("Setting", "listener.name.*.connection.authentication.timeout.ms")]
    public async Task Only_a_connection_that_has_not_logged_in_is_closed_after_the_timeout(string prefix)
    {
        using var port = await StartAsync($"{prefix}connection.authentication.timeout.ms=3000");
        using var alice = await port.RawAsync(port.Login("PLAIN", "alice"));
        using var slow = await port.RawAsync();
        await slow.HandshakeAsync("PLAIN");

        port.Advance(3000);

        Assert.Null(await slow.ReadAsync());
        Assert.Contains("didn't log in within connection.authentication.timeout.ms=3000", await port.Log.NextAsync());
        Assert.Equal("User:alice", await WhoAmI(alice));
    }

    [Theory, InlineData(""), InlineData(Prefix), Trait("Rule", "SEC-SASL-11"), Trait("Advisory", "CVE-2022-34917")]
    [Trait("Setting", "sasl.server.max.receive.size"), Trait("Setting", "listener.name.*.sasl.server.max.receive.size")]
    public async Task A_frame_above_sasl_server_max_receive_size_is_accepted_only_after_the_login(string prefix)
    {
        using var port = await StartAsync($"{prefix}sasl.server.max.receive.size=1000");
        using var stranger = await port.RawAsync();
        using var alice = await port.RawAsync(port.Login(Mechanisms.Plain, "alice"));

        await stranger.WriteAsync(RawClient.Length(1001));

        Assert.Null(await stranger.ReadAsync());
        Assert.Contains("a frame has 1001 bytes, more than the 1000 allowed", await port.Log.NextAsync());
        Assert.NotNull(await alice.Send(Apis.Metadata, new() { Topics = [new() { Name = new('t', 2000) }] }));
    }

    private static string Plain(string user) => $"\0{user}\0{PasswordOf(user)}";
}
