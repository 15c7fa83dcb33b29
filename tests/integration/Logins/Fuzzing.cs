using System.Collections.Concurrent;
using System.IO.Hashing;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Faults;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Replication.Logins;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>Sends damaged logins and false lengths to a broker process of the test's own, whose heap has 256 MiB. The
/// process must go on serving, and log neither an exception nor a secret.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Fuzzing : IAsyncLifetime
{
    private const string HeapLimit = "DOTNET_GCHeapHardLimit";
    private const int AtOnce = 8;

    private readonly IdentityProvider _provider = new(SystemClock.Instance);
    private readonly int _port = Ports.Free();
    private OneBroker _all = null!;
    private ServerProcess _broker = null!;

    /// <summary>The seeds are 0 up to this number, which the variable <c>FUZZ_LOGINS</c> can raise.</summary>
    private static int Seeds => int.TryParse(Environment.GetEnvironmentVariable("FUZZ_LOGINS"), out var n) ? n : 4000;

    public async ValueTask InitializeAsync()
    {
        _all = await OneBroker.StartEnsembleAsync([]);
        await using (var session = await ClientSession.ConnectAsync(_all.EnsembleAddress))
            await SaslCluster.AddUsersAsync(session.Client, "alice");
        Environment.SetEnvironmentVariable(HeapLimit, "0x10000000");
        _broker = ServerProcess.Start("broker", _all.Folder,
        [
            .. ServerProcess.BrokerConfig(1, _all.LogDir, _all.Port, _all.EnsembleAddress),
            $"listeners=PLAINTEXT://127.0.0.1:{_all.Port},SASL://127.0.0.1:{_port}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT", .. LoginPort.Lines(_provider),
            "connection.failed.authentication.delay.ms=0", "connection.authentication.timeout.ms=120000",
            "connections.max.reauth.ms=3600000",
        ]);
        Environment.SetEnvironmentVariable(HeapLimit, null);
        await _broker.WaitForBrokerAsync(_all.Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        await _all.DisposeAsync();
        _provider.Dispose();
    }

    [Fact, Trait("Rule", "SEC-SASL-10")]
    public async Task Damaged_logins_end_only_their_own_connections()
    {
        var token = _provider.Token("alice");
        var salted = new ConcurrentDictionary<ScramMechanism, byte[]>();

        await Parallel.ForAsync(0, Seeds, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (seed, _) =>
        {
            using var client = await RawClient.ConnectAsync(_port);
            await new DamagedLogin(client, new(seed), token, salted).RunAsync();
        });

        await AssertHealthyAsync();
        foreach (var reached in (string[])["before its login", "token is malformed", "isn't a JWT", "wrong password"])
            Assert.Contains(reached, _broker.Output);
    }

    [Fact, Trait("Rule", "SEC-SASL-11"), Trait("Advisory", "CVE-2022-34917"), Trait("Advisory", "CVE-2023-34455")]
    public async Task A_forged_length_before_the_login_or_in_compressed_data_does_not_exhaust_memory()
    {
        List<RawClient> strangers = [];
        for (var i = 0; i < 1000; i++)
        {
            strangers.Add(await RawClient.ConnectAsync(_port));
            await strangers[^1].WriteAsync([.. RawClient.Length(512 * 1024), .. new byte[i % 2 * 17_000]]);
        }
        using var cluster = _all.Client();
        await OneBroker.CreateTopicAsync(cluster, "t");
        using (var producer = new Producer(cluster, new())) await producer.SendAsync("t", null, [1]);
        using var alice = await ConnectAsync("PLAIN");

        foreach (var (codec, records) in FalseLengths())
        {
            ProducePartition partition = new() { Records = new(Batches.Of(0, -1, 1000, 1000, 1, codec, records)) };
            var response = await alice.Send(Apis.Produce,
                new() { Acks = 1, TimeoutMs = 30_000, Topics = [new() { Name = "t", Partitions = [partition] }] });
            Assert.Contains(response.Topics[0].Partitions[0].Error,
                (ErrorCode[])[ErrorCode.InvalidRecord, ErrorCode.MessageTooLarge]);
        }

        await AssertHealthyAsync();
        foreach (var stranger in strangers) stranger.Dispose();
    }

    /// <summary>Compressed records that claim 2 GiB, in each place where a codec has a length.</summary>
    private static (Compression, byte[])[] FalseLengths()
    {
        byte[] most = [0xFF, 0xFF, 0xFF, 0x7F], zstd = [0x28, 0xB5, 0x2F, 0xFD];
        byte[] lz4 = [0x68, 0x70, .. most, 0, 0, 0, 0];
        return
        [
            (Compression.Snappy, [0xFF, 0xFF, 0xFF, 0xFF, 0x07, 0, 1]),
            (Compression.Snappy, [0x82, .. "SNAPPY"u8, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0x7F, 0xFF, 0xFF, 0xFF, 1]),
            (Compression.Gzip, [.. Batches.Compress(Compression.Gzip, [1])[..^4], .. most]),
            (Compression.Lz4, [0x04, 0x22, 0x4D, 0x18, .. lz4, (byte)(XxHash32.HashToUInt32(lz4) >> 8), .. most, 1]),
            (Compression.Zstd, [.. zstd, 0xA0, .. most, 0x09, 0, 0, 1]),
            (Compression.Zstd, [.. zstd, 0x00, 0xA8, 0x09, 0, 0, 1]),
        ];
    }

    private Task<KafkaConnection> ConnectAsync(string mechanism) => KafkaConnection.ConnectAsync(
        new SaslNetwork(TcpNetwork.Instance, LoginPort.Login(_provider, mechanism, "alice"), SystemClock.Instance),
        "127.0.0.1", _port, "test", default);

    private async Task AssertHealthyAsync()
    {
        foreach (var mechanism in Mechanisms.All)
        {
            using var connection = await ConnectAsync(mechanism);
            Assert.Single((await connection.Send(Apis.Metadata, new() { Topics = [] })).Brokers);
        }
        var lines = (_broker.Output + _broker.Errors).Split('\n');
        Assert.DoesNotContain(lines, line => line.Contains("Exception") || line.Contains("couldn't be read"));
        Assert.DoesNotContain(lines, line => line.Contains(LoginPort.PasswordOf("alice")) || line.Contains("eyJ"));
    }
}
