using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Reference.Hosting.Tls;
using Reference.Integration.Configuration;
using Reference.Integration.Tls;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;

namespace Reference.Integration.Kafka;

/// <summary>Tests that servers end their connections in order. A reset would make each read here throw.</summary>
public sealed class EndOfStream : ConfiguredCluster
{
    private const string Versions = "0000000a" + "0012" + "0000" + "00000001" + "ffff";

    /// <summary>Fetch 0, which waits 200 ms for a record of the topic t.</summary>
    private const string LongPoll = "00000031" + "0001" + "0000" + "00000002" + "ffff" + "ffffffff" + "000000c8"
        + "00000001" + "00000001" + "000174" + "00000001" + "00000000" + "0000000000000000" + "00001000";

    private const string UnknownApi = "0000000a" + "0063" + "0000" + "00000003" + "ffff", HalfAFrame = "0000000a00";

    private const string Greeting = "0000002c" + "00000000" + "0000000000000000" + "00002710" + "0000000000000000"
        + "00000010" + "00000000000000000000000000000000";

    [Fact, Trait("Rule", "LIMIT-CONNECT-3")]
    public async Task A_broker_answers_the_whole_requests_before_the_end_and_then_ends_the_stream()
    {
        await Create(await Start(1), "t", [1]);

        foreach (var last in (string[])["", HalfAFrame, UnknownApi])
        {
            using var client = await Dial(PortOf(1));
            var stream = client.GetStream();
            await stream.WriteAsync(Convert.FromHexString(Versions + LongPoll + Versions + last));
            if (last != UnknownApi) client.Client.Shutdown(SocketShutdown.Send);

            Assert.Equal([1, 2, 1], await FirstNumbersUntilTheEnd(stream));
        }
    }

    [Fact, Trait("Rule", "LIMIT-CONNECT-3")]
    public async Task A_broker_ends_the_stream_of_an_idle_client()
    {
        await Register(1, "connections.max.idle.ms=300");
        using var client = await Dial(PortOf(1));

        Assert.Empty(await FirstNumbersUntilTheEnd(client.GetStream()));
    }

    [Fact, Trait("Rule", "LIMIT-CONNECT-3"), Trait("Tier", "Full")]
    public async Task A_long_fetch_does_not_keep_a_half_closed_connection_open_beyond_the_idle_timeout()
    {
        await Create(await Start(1, "connections.max.idle.ms=3000"), "t", [1]);
        using var client = await Dial(PortOf(1));
        var stream = client.GetStream();

        await stream.WriteAsync(Convert.FromHexString(LongPoll.Replace("000000c8", "7fffffff")));
        client.Client.Shutdown(SocketShutdown.Send);

        Assert.Empty(await FirstNumbersUntilTheEnd(stream));
    }

    [Theory, InlineData(SslProtocols.Tls12), InlineData(SslProtocols.Tls13), Trait("Rule", "LIMIT-CONNECT-3")]
    public async Task A_broker_ends_TLS_with_an_alert_after_its_last_response(SslProtocols version)
    {
        SecretFile.Write(Folder.At("broker.pem"), TlsPair.Ours.Issue("CN=broker", "localhost").Pem);
        await Create(await Start(1, "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
            $"ssl.keystore.location={Folder.At("broker.pem")}"), "t", [1]);
        using var client = await Dial(PortOf(1, "SSL"));
        await using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: true);
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(TlsPair.Ours.Pem);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = trust,
            EnabledSslProtocols = version,
        });

        await tls.WriteAsync(Convert.FromHexString(LongPoll));
        await tls.ShutdownAsync();

        // SslStream doesn't tell an alert from a bare end, but an alert's record is shorter than any response's.
        var (rest, lengths) = (await ReadToTheEnd(client.GetStream()), new List<int>());
        for (var at = 0; at < rest.Length; at += 5 + lengths[^1])
            lengths.Add(BinaryPrimitives.ReadUInt16BigEndian(rest.AsSpan(at + 3)));
        Assert.True(lengths is [.., > 40, < 30], string.Join(' ', lengths));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "LIMIT-CONNECT-3")]
    public async Task An_ensemble_server_ends_the_stream_with_the_session_or_after_its_client(bool closesSession)
    {
        await Start(1);
        using var client = await Dial(EnsemblePort);
        var stream = client.GetStream();
        await stream.WriteAsync(Convert.FromHexString(Greeting));
        await stream.ReadExactlyAsync(new byte[40]);

        if (closesSession) await stream.WriteAsync(RawClient.Request(7, (int)Opcode.CloseSession, new EmptyRecord()));
        else client.Client.Shutdown(SocketShutdown.Send);

        Assert.Equal(closesSession ? [7] : [], await FirstNumbersUntilTheEnd(stream));
    }

    private static async Task<TcpClient> Dial(int port)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        return client;
    }

    private static async Task<byte[]> ReadToTheEnd(Stream stream)
    {
        var all = new MemoryStream();
        await stream.CopyToAsync(all).WaitAsync(Limit);
        return all.ToArray();
    }

    /// <summary>Returns the correlation id or the xid of each response.</summary>
    private static async Task<List<int>> FirstNumbersUntilTheEnd(Stream stream)
    {
        var (bytes, numbers) = (await ReadToTheEnd(stream), new List<int>());
        for (var at = 0; at < bytes.Length; at += sizeof(int) + IntAt(at)) numbers.Add(IntAt(at + sizeof(int)));
        return numbers;

        int IntAt(int at) => BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at));
    }
}
