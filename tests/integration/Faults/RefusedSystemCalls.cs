using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Protocol;

namespace Reference.Integration.Faults;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly"), Trait("Rule", "LIMIT-CALL-1")]
public sealed class RefusedSystemCalls
{
    private const int Records = 25;     // enough for a segment to reserve space

    [InstalledTheory(Installed.Gcc), InlineData("EINVAL"), InlineData("EPERM")]
    public async Task Servers_work_without_sendfile_and_other_optional_syscalls_and_warn_once_for_each(string error)
    {
        using var folder = new TemporaryFolder();
        var built = await Installed.Run(Installed.Gcc, "", "-shared", "-fPIC", $"-DREFUSAL={error}",
            "-o", folder.At("refuse.so"), Installed.InRepository("tests/integration/Faults/refused_calls.c"));
        Assert.True(built.ExitCode == 0, built.StandardError);
        Dictionary<string, string> sandbox = new() { ["LD_PRELOAD"] = folder.At("refuse.so") };
        var (ensemblePort, port) = (Ports.Free(), Ports.Free());
        await using var ensemble = ServerProcess.Start(["ensemble"], folder,
            [.. ServerProcess.EnsembleConfig(folder.At("ensemble"), ensemblePort), "maxSessionTimeout=60000"], sandbox);
        await FourLetters.WaitUntilServingAsync(ensemblePort);
        await using var broker = ServerProcess.Start(["broker"], folder,
            ServerProcess.BrokerConfig(1, folder.At("broker"), port, $"127.0.0.1:{ensemblePort}"), sandbox);
        await broker.WaitForBrokerAsync(port);
        using var client = ClusterProbe.Client($"127.0.0.1:{port}");
        await OneBroker.CreateTopicAsync(client, "t");
        var value = new byte[900_000];
        new Random(1).NextBytes(value);

        using var producer = new Producer(client, new());
        for (var i = 0; i < Records; i++)
            Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, value)).Error);
        var consumer = new Consumer(client, new());
        consumer.Assign("t", 0, 0);
        List<byte[]?> read = [];
        await Operating.Operator.Until(async () =>
        {
            read.AddRange((await consumer.PollAsync()).Select(record => record.Value));
            return read.Count == Records;
        });

        Assert.All(read, bytes => Assert.True(value.AsSpan().SequenceEqual(bytes)));
        await AssertNamedOnceAsync(broker, "sendfile", "fallocate", "fsync of a folder", "setsockopt TCP_NODELAY");
        await AssertNamedOnceAsync(ensemble, "execv", "fdatasync", "getentropy");
    }

    private static async Task AssertNamedOnceAsync(ServerProcess server, params string[] calls)
    {
        foreach (var warning in calls.Select(call => $"the system refuses {call} ("))
        {
            await server.WaitForOutputAsync(warning);
            Assert.Single(server.Output.Split('\n'), line => line.Contains(warning, StringComparison.Ordinal));
        }
    }
}
