using System.Buffers.Text;
using System.Collections.Concurrent;
using Reference.Clients.Kafka;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>A right login up to a random frame, of which one layer is damaged.</summary>
internal sealed class DamagedLogin(
    RawClient client, Random random, string jwt, ConcurrentDictionary<ScramMechanism, byte[]> salted)
{
    private readonly string _mechanism = Mechanisms.All[random.Next(Mechanisms.All.Length)];
    private readonly bool _isBare = random.Next(4) == 0;

    public async Task RunAsync()
    {
        var versions = RawClient.Request(Apis.ApiVersions, new(), (short)random.Next(5));
        if (random.Next(4) == 0 && await SendAsync(versions, 4) is null) return;
        // All but the first are renewals.
        while (await SendAsync(RawClient.Request(
            Apis.SaslHandshake, new() { Mechanism = _mechanism }, (short)(_isBare ? 0 : 1)), 10) is not null
            && await ProveAsync() is not null)
            if (random.Next(4) == 0 && await SendAsync(versions, 2) is null) return;
    }

    private async Task<string?> ProveAsync()
    {
        var password = LoginPort.PasswordOf("alice");
        if (_mechanism == Mechanisms.Plain) return await TokenAsync($"alice\0alice\0{password}");
        if (ScramMechanism.Find(_mechanism) is not { } scram)
            return random.Next(2) == 0 ? await TokenAsync(Bearer(jwt)) : await DamagedJwtAsync();
        var greeting = ScramGreeting.Of("alice", "nonce", "alice");
        if (await TokenAsync(greeting.Text) is not { } text) return null;
        var asked = ScramChallenge.Parse(text)!;
        var key = salted.GetOrAdd(scram, _ => ScramPasswords.Salted(scram, password, asked.Salt, asked.Iterations));
        return await TokenAsync(ScramAnswer.Of(scram, key, greeting, text, asked.Nonce).Text);
    }

    private static string Bearer(string token) => $"n,a=alice,\u0001auth=Bearer {token}\u0001\u0001";

    private async Task<string?> DamagedJwtAsync()
    {
        var (parts, at) = (jwt.Split('.'), random.Next(2));
        parts[at] = Base64Url.EncodeToString(Damage.Of(Base64Url.DecodeFromChars(parts[at]), random));
        await TokenAsync(Bearer(string.Join('.', parts)));
        return null;
    }

    /// <summary>Returns the broker's token, or null after damage.</summary>
    private async Task<string?> TokenAsync(string text)
    {
        var (token, isDamaged) = (SaslText.Encode(text), random.Next(2) == 0);
        if (isDamaged) token = Damage.Of(token, random);
        var version = (short)random.Next(3);
        var frame = _isBare ? token : RawClient.Request(Apis.SaslAuthenticate, new() { AuthBytes = token }, version);
        if (await SendAsync(frame, 8) is not { } answer || isDamaged) return null;
        if (_isBare) return SaslText.Decode(answer);
        var reader = new WireReader(answer.AsMemory(version < 2 ? 4 : 5));
        var response = Apis.SaslAuthenticate.ReadResponse(ref reader, version);
        Assert.Equal(ErrorCode.None, response.Error);
        return SaslText.Decode(response.AuthBytes);
    }

    /// <summary>Damages one in so many frames, and then returns null instead of the answer.</summary>
    private async Task<byte[]?> SendAsync(byte[] frame, int oneIn)
    {
        var (isDamaged, withLength) = (random.Next(oneIn) == 0, random.Next(3) == 0);
        if (isDamaged && withLength)
        {
            await client.WriteAsync(Damage.Of(RawClient.Framed(frame), random));
            return null;    // the broker may be waiting for the rest of a frame
        }
        await client.WriteAsync(RawClient.Framed(isDamaged ? Damage.Of(frame, random) : frame));
        var answer = await client.ReadAsync();
        return isDamaged ? null : answer;
    }
}
