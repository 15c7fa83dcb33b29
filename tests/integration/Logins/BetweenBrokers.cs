using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>Tests that brokers log in to each other.</summary>
[Collection(SaslCluster.Name)]
public sealed class BetweenBrokers(SaslCluster cluster)
{
    [Theory, Trait("Setting", "sasl.mechanism.inter.broker.protocol")]
    [Trait("Setting", "sasl.oauthbearer.token.endpoint.url")]
    [Trait("Setting", "listener.name.*.sasl.oauthbearer.token.endpoint.url")]
    [InlineData("PLAIN", "TLS", ""), InlineData("SCRAM-SHA-256", "SASL", ""), InlineData("SCRAM-SHA-512", "BRIEF", "")]
    [InlineData("OAUTHBEARER", "SASL", ""), InlineData("OAUTHBEARER", "TLS", "listener.name.tls.oauthbearer.")]
    [Trait("Tier", "Full")]
    public async Task A_record_is_replicated_over_a_listener_with_SASL(string mechanism, string listener, string prefix)
    {
        await using var ensemble = TestEnsemble.Start();
        await using var session = await ClusterSteps.OperatorOf(ensemble);
        await SaslCluster.AddUsersAsync(session.Client, "alice");
        string[] lines =
        [
            $"inter.broker.listener.name={listener}", $"sasl.mechanism.inter.broker.protocol={mechanism}",
            $"{prefix}sasl.oauthbearer.token.endpoint.url={cluster.Provider.UrlOf("token")}", "min.insync.replicas=2",
            $"listener.name.{listener}.{mechanism}.sasl.jaas.config=".ToLowerInvariant() + SaslLogin.ModuleOf(mechanism)
                + $" required username=alice password=\"{LoginPort.PasswordOf("alice")}\" clientId=broker "
                + $"user_alice=\"{LoginPort.PasswordOf("alice")}\" clientSecret={IdentityProvider.ClientSecret};",
        ];
        await using var one = await cluster.StartBrokerAsync(1, ensemble.Connect, null, lines);
        await using var other = await cluster.StartBrokerAsync(2, ensemble.Connect, null, lines);
        var login = LoginPort.Login(cluster.Provider, mechanism, "alice");
        using var client = new ClusterClient(new SaslNetwork(TcpNetwork.Instance, login, SystemClock.Instance),
            SystemClock.Instance, [("127.0.0.1", SaslCluster.PortOf(one))], "test");
        await Operator.Until(async () =>
            (await ClusterSteps.MetadataAsync(SaslCluster.PortOf(one, "PLAINTEXT"))).Brokers.Length == 2);

        await new AdminClient(client).CreateTopicsAsync(
            new Wire.Messages.CreatableTopic { Name = "t", Assignments = [new() { BrokerIds = [2, 1] }] });
        using var producer = new Producer(client, new());

        Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, [1])).Error);
    }
}
