using Reference.Broker.Settings;
using Reference.Commands;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Tls;

namespace Reference.Integration.Operating;

public sealed class Deployment
{
    [InstalledTheory(Installed.KubernetesSchemas), InlineData("ensemble"), InlineData("broker"), Trait("Tier", "Full")]
    public async Task The_manifests_match_the_schemas_of_Kubernetes(string server)
    {
        var script = Installed.InRepository($"{Installed.KubernetesSchemas}/validate.mjs");
        var manifests = File.ReadAllText(Installed.InRepository($"deploy/kubernetes/{server}.yaml"));

        Assert.Equal("ConfigMap\nService\nPodDisruptionBudget\nStatefulSet\n",
            Operator.AssertSuccess(await Installed.Run(Installed.Node, manifests, script)));
        var broken = await Installed.Run(Installed.Node, manifests.Replace("replicas: 3", "replicas: many"), script);
        Assert.Contains("replicas must be integer", broken.StandardError);
    }

    [InstalledFact(Installed.Compose), Trait("Tier", "Full")]
    public async Task The_compose_file_matches_its_schema() => Operator.AssertSuccess(await Installed.Run(
        Installed.Compose, "", "-f", Installed.InRepository("deploy/compose/compose.yaml"), "config"));

    [InstalledFact(Installed.Linux), Trait("Tier", "Full")]
    public async Task The_image_has_each_tool_and_hides_none_of_our_commands()
    {
        using var folder = new TemporaryFolder();
        var script = Installed.InRepository("deploy/image/assemble.sh");
        Operator.AssertSuccess(await Installed.Run(script, "", "/bin/echo", folder.Path));
        var programs = new DirectoryInfo(folder.At("programs/usr/bin")).GetFiles();

        Assert.Equal(ToolNames.All.Select(tool => tool.Name).Order(),
            programs.Where(p => p.LinkTarget == "../../Reference").Select(p => p.Name.Replace(".sh", "")).Distinct()
                .Order());
        // The entry point makes an exception for this name.
        Assert.Equal(["groups"], programs.Select(p => p.Name).Intersect(CommandList.All.Select(c => c.Name)));
    }

    [InstalledFact(Installed.Linux)]
    public async Task The_functions_for_Bitnamis_charts_edit_a_config_file_and_limit_their_retries()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("file"), "node.id=1\nnode-id=placeholder");

        var ran = await Installed.Run("bash", """
            . "$1"; KAFKA_CONF_FILE=$2
            kafka_server_conf_set node.id '2&'
            replace_in_file "$2" 'place[a-z]+' a/b
            failing() { echo "$1"; false; }
            retry_while "failing try" 2 0 || retry_while "echo done"
            """, "-es", Installed.InRepository("deploy/image/bitnami.sh"), folder.At("file"));

        Assert.Equal("try\ntry\ndone\n", Operator.AssertSuccess(ran));
        Assert.Equal("node-id=a/b\nnode.id=2&\n", File.ReadAllText(folder.At("file")));
    }

    [Fact]
    public void The_servers_accept_the_settings_for_Compose()
    {
        Assert.Equal("0.0.0.0:8080", $"{EnsembleSettings.From(SettingsIn("compose/zoo.cfg"), id: 1).AdminAddress}");
        Assert.Equal("0.0.0.0:8080", $"{BrokerSettings.From(SettingsIn("compose/server.properties")).AdminAddress}");
    }

    [InstalledFact(Installed.OpenSsl), Trait("Tier", "Full")]
    public async Task The_secrets_for_Kubernetes_fit_the_settings_and_the_names_of_the_pods()
    {
        using var folder = new TemporaryFolder();
        var script = Installed.InRepository("deploy/kubernetes/make-secrets.sh");
        var made = await Installed.Run(script, "", "shop", folder.Path);
        Assert.True(made.ExitCode == 0, made.StandardError);
        var ofEnsemble = SettingsIn("kubernetes/ensemble.yaml", folder.At("ensemble"));
        var ensemble = EnsembleSettings.From(ofEnsemble, id: 1).Security;
        var ofBroker = SettingsIn("kubernetes/broker.yaml", folder.At("broker"));
        ofBroker.Override("advertised.listeners=BROKERS://h:9091,CLIENTS://h:9092");
        var broker = BrokerSettings.From(ofBroker);
        var client = TlsSettings.Read(Properties.ReadFile(folder.At("client/client.properties")), "");
        var (inside, outside) = (broker.Tls["BROKERS"].Tls, broker.Tls["CLIENTS"].Tls);

        Assert.Empty(broker.Warnings.Concat(ofEnsemble.Warnings));
        Assert.Equal((false, false), (ensemble.HasPlainPort, ensemble.AcceptsPlainPeers));
        Assert.Equal("CN=ensemble", await Subject(ensemble.PeerTls!, ensemble.PeerTls!, "ensemble-3.ensemble"));
        Assert.Equal("CN=broker",
            await Subject(broker.EnsembleAccess.Tls!, ensemble.ClientTls!, "ensemble-1.ensemble"));
        Assert.Contains($"User:{await Subject(inside, inside, "broker-2.broker.shop.svc")}",
            broker.Authorizer!.SuperUsers);
        Assert.Null(await Subject(client, outside, "broker.shop.svc"));
        Assert.Null(await Subject(client, AdminTls.OfEnsemble(ofEnsemble)!.Tls, "ensemble-1.ensemble"));

        static async Task<string?> Subject(TlsSettings client, TlsSettings server, string host)
        {
            using var pair = await TlsPair.OfAsync(client, server, host);
            await pair.Client;
            return (await pair.Server).CertificateSubject;
        }
    }

    private static Properties SettingsIn(string file, string secrets = "") => TestSettings.Parse(file,
        File.ReadLines(Installed.InRepository($"deploy/{file}")).TakeWhile(line => line != "---")
            .Where(line => line.Contains('=')).Select(line => line.Replace("/secrets", secrets)));
}
