using System.Net;
using System.Net.Sockets;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Testing;

namespace Reference.Integration.Testing;

/// <summary>Tests a <see cref="TestCluster"/> on ports of the user's choice.</summary>
public sealed class ChosenPorts
{
    [Fact]
    public async Task BrokerPorts_and_EnsemblePorts_are_bound_and_can_be_reused_by_the_next_cluster()
    {
        var (broker, ensemble) = (Ports.Free(), Ports.Free());
        TestClusterOptions options = new() { Brokers = 2, BrokerPorts = [0, broker], EnsemblePorts = [ensemble] };
        foreach (var value in (string[])["first", "second"])
        {
            await using var cluster = await TestCluster.StartAsync(options);
            await cluster.Broker(2).RestartAsync();
            await cluster.Broker(1).StopAsync();
            await cluster.CreateTopicAsync("orders", replicationFactor: 1);

            await cluster.SendAsync(value);

            Assert.Equal([value], await cluster.ReadAsync());
            Assert.Equal($"127.0.0.1:{broker}", cluster.Broker(2).Address);
            Assert.Equal("imok", await FourLetters.AskAsync(ensemble, "ruok"));
        }
    }

    [Fact]
    public async Task StartAsync_throws_with_the_port_number_if_a_port_is_in_use()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;

        var e = await Assert.ThrowsAsync<ArgumentException>(
            () => TestCluster.StartAsync(new() { BrokerPorts = [Ports.Free(), port, 0] }));

        Assert.Contains($"The port {port} is in use.", e.Message);
    }

    [Fact]
    public async Task Another_cluster_cannot_take_the_port_of_a_killed_broker()
    {
        TestClusterOptions options = new() { Brokers = 1, BrokerPorts = [Ports.Free()] };
        await using var cluster = await TestCluster.StartAsync(options);
        cluster.Broker(1).Kill();

        var e = await Assert.ThrowsAsync<ArgumentException>(() => TestCluster.StartAsync(options));

        Assert.Contains($"The port {options.BrokerPorts[0]} is in use.", e.Message);
    }

    [Theory]
    [InlineData(new[] { 9092 }, new int[0], "BrokerPorts.Count is 1, but Brokers is 3.")]
    [InlineData(new int[0], new[] { 0, 0 }, "EnsemblePorts.Count is 2, but EnsembleServers is 1.")]
    [InlineData(new[] { 0, 0, 65536 }, new int[0], "There is no port 65536.")]
    [InlineData(new int[0], new[] { -1 }, "There is no port -1.")]
    [InlineData(new[] { 0, 0, 9092 }, new[] { 9092 }, "Two servers have the port 9092.")]
    public async Task Invalid_BrokerPorts_or_EnsemblePorts_are_rejected(int[] brokers, int[] ensemble, string message)
    {
        var e = await Assert.ThrowsAnyAsync<ArgumentException>(
            () => TestCluster.StartAsync(new() { BrokerPorts = brokers, EnsemblePorts = ensemble }));

        Assert.Contains(message, e.Message);
    }
}
