using System.Net;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Integration.Configuration;

public sealed class BrokerFileTests : IDisposable
{
    private const string TwoNames = "listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT\n"
        + "inter.broker.listener.name=b\n";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_listener_without_a_host_binds_all_addresses_and_advertises_the_name_of_the_machine()
    {
        var settings = With("listeners=");
        Assert.Equal((("", 9092), 9092), (settings.Listener, settings.Advertised.Port));
        Assert.StartsWith(Dns.GetHostName(), settings.Advertised.Host, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void The_listener_between_brokers_comes_first_and_others_need_not_be_advertised() =>
        Assert.Equal<BrokerListener>(
            [new("B", "::1", 1, ("b.example", 2)), new("A", "127.0.0.1", 1, null)],
            With($"{TwoNames}listeners=a://127.0.0.1:1, b://[::1]:1\nadvertised.listeners=B://b.example:2").Listeners);

    [Theory]
    [InlineData("listeners=PLAINTEXT://h:1,SSL://h:2", "has no key store")]
    [InlineData("listeners=PLAINTEXT://h:1\nlistener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms")]
    [InlineData("listeners=PLAINTEXT://h:1,OUT://h:2", "add OUT:PLAINTEXT")]
    [InlineData("listeners=PLAINTEXT://h:1,PLAINTEXT://h:2", "a name of its own")]
    [InlineData($"{TwoNames}listeners=A://h:1,B://g:1", "a port of its own")]
    [InlineData("listeners=h:1", "a list of listeners")]
    [InlineData("listeners=PLAINTEXT://h:65536", "a list of listeners")]
    [InlineData("listeners=\"PLAINTEXT://h:1\"", "a list of listeners")]
    [InlineData("listeners=PLAINTEXT://0.0.0.0:1", "which no client can reach")]
    [InlineData("advertised.listeners=PLAINTEXT://0.0.0.0:1", "which no client can reach")]
    [InlineData("advertised.listeners=PLAINTEXT://h:1,OUTSIDE://h:2", "names OUTSIDE")]
    [InlineData("listeners=A://h:1\nlistener.security.protocol.map=A:PLAINTEXT", "listener.name is missing")]
    [InlineData("listener.security.protocol.map=PLAINTEXT", "a list of pairs")]
    [InlineData("control.plane.listener.name=PLAINTEXT", "must differ")]
    [InlineData("inter.broker.listener.name=PLAINTEXT\nsecurity.inter.broker.protocol=PLAINTEXT", "only one of")]
    [InlineData("security.inter.broker.protocol=SSL", "needs an advertised listener named SSL")]
    [InlineData("authorizer.class.name=com.example.RangerAuthorizer", "asks for authorization")]
    [InlineData("zookeeper.set.acl=True", "asks for ACLs")]
    [InlineData("controller.listener.names=CONTROLLER", "needs process.roles")]
    [InlineData("broker.id=1001", "above reserved.broker.max.id")]
    [InlineData("broker.id=1\nnode.id=2", "differs")]
    [InlineData("broker.id.generation.enable=false", "needs a broker.id")]
    [InlineData("log.dirs=a,b,./a/", "no folder twice")]
    [InlineData("log.dirs=,", "at least one folder")]
    [InlineData(@"log.dirs=a\u0000b", "zero character")]
    [InlineData("log.retention.hours=0", "-1 for no limit")]
    [InlineData("num.io.threads=many", "whole number")]
    [InlineData("zookeeper.connect=h:port", "host:port")]
    [InlineData("admin.serverAddress=a b", "host name")]
    [InlineData("max.connections.per.ip.overrides=h", "host:number")]
    [InlineData("log.dirs=/data\\\nssl.key.password=x", "runs on into the line of a secret")]
    [InlineData("config.providers=env\nbroker.rack=${env:RACK}", "doesn't replace")]
    public void A_wrong_file_is_refused_with_advice(string lines, string advice) =>
        Assert.Contains(advice, Assert.Throws<UserError>(() => With(lines)).Message, StringComparison.Ordinal);

    [Fact, Trait("Setting", "config.providers"), Trait("Setting", "config.providers.*.class")]
    public void Variables_come_from_the_environment_and_from_files()
    {
        const string Package = "org.apache.kafka.common.config.provider";
        var (name, file) = ($"RACK_{Guid.NewGuid():N}", _folder.At("racks.properties"));
        Environment.SetEnvironmentVariable(name, "a");
        File.WriteAllText(file, "row=b\n");
        File.WriteAllText(_folder.At("slot"), "c\n");
        var providers = $"config.providers=e,f,d\nconfig.providers.e.class={Package}.EnvVarConfigProvider\n"
            + $"config.providers.f.class={Package}.FileConfigProvider\n"
            + $"config.providers.d.class={Package}.DirectoryConfigProvider\n";

        var settings = With(providers + $"broker.rack=${{e:{name}}}-${{f:{file}:row}}-${{d:{_folder.Path}:slot}}");
        var missing = Assert.Throws<UserError>(() => With(providers + $"broker.rack=${{f:{file}:aisle}}"));

        Assert.Equal("a-b-c", settings.Rack);
        Assert.EndsWith($"{file} has no key aisle", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rack_must_fit_into_a_response() =>
        Assert.Throws<UserError>(() => With($"broker.rack={new string('r', 40_000)}"));

    [Fact]
    public void A_broker_that_has_data_starts_with_settings_that_only_older_releases_allowed()
    {
        File.WriteAllText(_folder.At("meta.properties"), "");
        var settings = With("broker.id=2000\nlisteners=PLAINTEXT://0.0.0.0:1");
        Assert.Equal((2000, ("127.0.0.1", 1), 2), (settings.BrokerId, settings.Advertised, settings.Warnings.Count));
    }

    [Theory]
    [InlineData("image", -1, "INTERNAL kafka:9094 CLIENT localhost:19092", "version max.partition.fetch.bytes")]
    [InlineData("operator", 2,
        "REPLICATION-9091 main-2.svc:9091 CONTROLPLANE-9090 main-2.svc:9090 PLAIN-9092 main-2.svc:9092", "")]
    [InlineData("playbook", 3, "BROKER kafka-3.example.org:9091 INTERNAL kafka-3.example.org:9092",
        "vendor.support.metrics.enable vendor.license.topic.replication.factor")]
    public void The_files_that_tools_write_are_accepted(string name, int id, string advertised, string unknown)
    {
        var settings = BrokerSettings.From(
            Properties.ReadFile(Installed.InRepository($"tests/integration/Configuration/Files/{name}.properties")));

        Assert.Equal(id, settings.BrokerId);
        Assert.Equal(advertised,
            string.Join(' ', settings.Listeners.Select(l => $"{l.Name} {l.Advertised?.Host}:{l.Advertised?.Port}")));
        Assert.Equal(unknown, string.Join(' ', settings.Warnings.Select(w => w.Split("unknown key "))
            .Where(parts => parts.Length == 2).Select(parts => parts[1].Split(':')[0])));
    }

    [Fact]
    public void A_file_that_spells_out_every_default_means_the_same_as_an_empty_one()
    {
        string[] chosen = ["log.dir", "log.dirs", "security.inter.broker.protocol", "listeners"];
        var rows = BrokerKeys.Table.Rows.Where(row => row.Default is not null && !chosen.Contains(row.Name));

        var spelt = With(string.Join('\n', rows.Select(row => $"{row.Name}={row.Default}")));

        Assert.All(ObeyedKeys.All, key => Assert.Equal(key.Of?.Invoke(With("")), key.Of?.Invoke(spelt)));
        Assert.Equal(1_048_588, spelt.MessageMaxBytes);
    }

    [Fact]
    public void The_controller_and_the_brokers_know_the_same_36_topic_settings()
    {
        Assert.Equal(TopicConfigs.Names, KnownTopicSetting.All.Select(setting => setting.Name));
        Assert.Equal(36, KnownTopicSetting.All.Length);
    }

    [Fact]
    public void A_topic_setting_without_effect_gets_a_warning()
    {
        var stored = new Dictionary<string, string>
        {
            ["flush.ms"] = "5",
            ["message.format.version"] = "2.8",
            ["retention.ms"] = "soon",
            ["vendor.tier"] = "hot",
        };

        var warnings = TopicSettings.Of(With(""), stored.ToImmutableSortedDictionary()).Warnings();

        Assert.Equal(stored.Keys.Skip(1), warnings.Select(warning => warning.Split(' ')[2]));
    }

    private BrokerSettings With(string lines) => BrokerSettings.From(TestSettings.Parse("server.properties",
        ["zookeeper.connect=localhost:2181", "listeners=PLAINTEXT://127.0.0.1:1", $"log.dir={_folder.Path}", lines]));
}
