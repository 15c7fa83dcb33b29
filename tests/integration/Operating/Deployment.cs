using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Clients;

namespace Reference.Integration.Operating;

public sealed class Deployment
{
    [InstalledTheory(Installed.KubernetesSchemas), InlineData("ensemble"), InlineData("broker")]
    public async Task The_manifests_match_the_schemas_of_Kubernetes(string server)
    {
        var script = Installed.InRepository($"{Installed.KubernetesSchemas}/validate.mjs");
        var manifests = File.ReadAllText(Installed.InRepository($"deploy/kubernetes/{server}.yaml"));

        Assert.Equal("ConfigMap\nService\nPodDisruptionBudget\nStatefulSet\n",
            Operator.AssertSuccess(await Installed.Run(Installed.Node, manifests, script)));
        var broken = await Installed.Run(Installed.Node, manifests.Replace("replicas: 3", "replicas: many"), script);
        Assert.Contains("replicas must be integer", broken.StandardError);
    }

    [InstalledFact(Installed.Compose)]
    public async Task The_compose_file_matches_its_schema() => Operator.AssertSuccess(await Installed.Run(
        Installed.Compose, "", "-f", Installed.InRepository("deploy/compose/compose.yaml"), "config"));

    [Theory]
    [InlineData("compose/zoo.cfg", "compose/server.properties")]
    [InlineData("kubernetes/ensemble.yaml", "kubernetes/broker.yaml")]
    public void The_servers_accept_the_settings_for_containers(string ensemble, string broker)
    {
        Assert.Equal("0.0.0.0:8080", $"{EnsembleSettings.From(SettingsIn(ensemble), id: 1).AdminAddress}");
        Assert.Equal("0.0.0.0:8080", $"{BrokerSettings.From(SettingsIn(broker, "broker.id=1")).AdminAddress}");
    }

    private static Properties SettingsIn(string file, params string[] extraLines) => Properties.Parse(file,
        File.ReadLines(Installed.InRepository($"deploy/{file}")).TakeWhile(line => line != "---")
            .Where(line => line.Contains('=')).Concat(extraLines));
}
