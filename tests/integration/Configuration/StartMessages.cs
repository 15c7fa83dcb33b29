using System.Net;
using Reference.Integration.Faults;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Configuration;

/// <summary>Tests what the servers' commands make of a file and their arguments.</summary>
[Trait("Tier", "Nightly")]
public sealed class StartMessages : ConfiguredCluster
{
    [Fact, Trait("Setting", "admin.serverAddress"), Trait("Setting", "admin.serverPort")]
    public async Task A_broker_warns_of_keys_that_it_does_not_use_and_starts()
    {
        var port = Ports.Free();
        await using var process = ServerProcess.Start("broker", Folder, [.. FileOf(1), "broker.idd=7",
            "num.io.threads=8", "ssl.key.password: hunter2", "admin.serverAddress=127.0.0.2",
            $"admin.serverPort={port}"]);

        await process.WaitForOutputAsync("serves clients");

        Assert.Contains("broker.idd: did you mean broker.id?", process.Output, StringComparison.Ordinal);
        Assert.Contains("ignores these keys: num.io.threads", process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", process.Output, StringComparison.Ordinal);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync($"http://127.0.0.2:{port}/metrics")).StatusCode);
    }

    [Fact]
    public async Task An_ensemble_server_warns_of_a_misspelt_key_and_opens_its_admin_port()
    {
        var (port, admin) = (Ports.Free(), Ports.Free());
        await using var process = ServerProcess.Start("ensemble", Folder,
            [.. ServerProcess.EnsembleConfig(Folder.At("data"), port), "tickTme=200", $"admin.serverPort={admin}"]);

        await FourLetters.WaitUntilServingAsync(port);

        await process.WaitForOutputAsync("tickTme: did you mean tickTime?");
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync($"http://127.0.0.1:{admin}/metrics")).StatusCode);
    }

    [Fact, Trait("Setting", "admin.enableServer")]
    public async Task A_broker_without_an_admin_port_does_not_need_that_port()
    {
        await using var process = ServerProcess.Start(
            "broker", Folder, [.. FileOf(1), $"admin.serverPort={EnsemblePort}", "admin.enableServer=False"]);
        await process.WaitForOutputAsync("serves clients");
    }

    [Theory]
    [InlineData("ssl.key.password:hunter2", 3)]
    [InlineData("ssl.key.password hunter2", 1)]
    public async Task A_refused_start_names_its_faults_and_no_secret(string assignment, int faults)
    {
        await using var process = ServerProcess.Start(["broker", "--override", .. assignment.Split(' ')], Folder,
            [.. FileOf(1), "num.partitions=0", "zookeeper.set.acl=true"]);

        Assert.Equal(2, await process.WaitForExitAsync());

        Assert.Equal(faults, process.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.DoesNotContain("hunter2", process.Errors + process.Output, StringComparison.Ordinal);
    }
}
