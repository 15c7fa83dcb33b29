using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Commands;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Clients;

namespace Reference.Integration.Operating;

/// <summary>This part tests the defaults of each image, and the variables that it ignores.</summary>
public sealed partial class ImageTests
{
    private const string Told = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k:9092";
    private const string Bound = "KAFKA_LISTENERS=PLAINTEXT://:9092";
    private const string Bitnamis = "KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181";
    private const string Node =
        "KAFKA_PROCESS_ROLES=broker,controller|KAFKA_NODE_ID=1|KAFKA_CONTROLLER_LISTENER_NAMES=C"
        + $"|KAFKA_CONTROLLER_QUORUM_VOTERS=1@k:9093|{Bound},C://:9093|{Told}";

    [Theory]
    [InlineData(null, $"{Connect}|{Told}")]
    [InlineData(null, Node)]
    [InlineData(null, Bitnamis)]
    [InlineData(null, $"{Connect}|KAFKA_ADVERTISED_HOST_NAME=k")]
    [InlineData(1, "KAFKA_NUM_PARTITIONS=2")]
    [InlineData(2, $"{Connect}|{Told}|{Bound}|KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=2")]
    public void The_offsets_topic_replication_factor_follows_the_cluster_whatever_the_image(
        int? replicas, string variables) =>
        Assert.Equal(replicas, Started(Of(variables)).OffsetsTopicReplicationFactor);

    [Theory]
    [InlineData($"{Connect}|{Told}", "KAFKA_CFG_NUM_PARTITIONS=7")]
    [InlineData($"{Connect}|{Told}", "KAFKA_CREATE_TOPICS=a:1:1")]
    [InlineData($"{Connect}|{Told}", "KAFKA_ENABLE_KRAFT=yes")]
    [InlineData($"{Connect}|{Told}", "KAFKA_CLIENT_USERS=a")]
    [InlineData($"{Connect}|{Told}|{Bound}|KAFKA_PORT=9092", "HOSTNAME_COMMAND=docker info")]
    [InlineData(Node, "KAFKA_KRAFT_CLUSTER_ID=other")]
    [InlineData(Bitnamis, "KAFKA_MIN_INSYNC_REPLICAS=7")]
    [InlineData(Bitnamis, "KAFKA_CREATE_TOPICS=a:1:1")]
    [InlineData(Bitnamis, "KAFKA_CLIENT_PASSWORDS=a")]
    public void An_environment_variable_that_the_original_image_ignores_only_causes_a_warning(
        string variables, string stray)
    {
        var (plain, mixed) = (Of(variables), Of($"{variables}|{stray}"));
        var (expected, actual) = (BrokerFile(plain), BrokerFile(mixed));

        Assert.Equal(expected.Keys.Select(key => (key, expected.Find(key))),
            actual.Keys.Select(k => (k, actual.Find(k))));
        Assert.Equal((0, null), (BrokerImage.Plan(mixed).Topics.Length, BrokerImage.Plan(mixed).Format.Cluster));
        Assert.Contains(stray.Split('=')[0], Assert.Single(actual.Warnings));
    }

    [Theory]
    [InlineData($"{Bitnamis}|KAFKA_AUTHORIZER_CLASS_NAME=a", "authorizer.class.name", "a")]
    [InlineData($"{Connect}|{Told}|KAFKA_CFG_LOG_RETENTION_MS=-1", "log.retention.ms", "-1")]
    [InlineData($"{Bitnamis}|KAFKA_CFG_NUM_PARTITIONS=2|KAFKA_NUM_PARTITIONS=3", "num.partitions", "3")]
    public void Authorizer_and_retention_variables_work_with_either_prefix_and_Bitnamis_legacy_alias_wins(
        string variables, string key, string value) => Assert.Equal(value, BrokerFile(Of(variables)).Find(key));

    [Fact]
    public void A_4lw_whitelist_in_KAFKA_OPTS_replaces_the_images_default()
    {
        const string Key = "4lw.commands.whitelist", Port = "ZOOKEEPER_CLIENT_PORT=1";
        Assert.Equal("ruok", EnsembleFile(Of(Port)).Find(Key));
        Assert.Null(EnsembleFile(Of($"{Port}|KAFKA_OPTS=-Dzookeeper.{Key}=stat")).Find(Key));
    }

    [Fact]
    public void A_tmpfs_mounted_at_datalog_is_not_used_as_dataDir()
    {
        Mount("proc/self/mountinfo", "2 1 0:9 / /datalog rw - tmpfs tmpfs rw");
        Assert.EndsWith("/data", EnsembleFile(Of("ZOO_MY_ID=1")).Find("dataDir"));
    }

    [Theory]
    [InlineData(22181, "ZOOKEEPER_CLIENT_PORT=22181|ZOOKEEPER_TICK_TIME=2000|ZOO_PORT_NUMBER=7")]
    [InlineData(2181, "ZOO_MY_ID=1|ZOO_SERVERS=server.1=a:1:2|ZOOKEEPER_CLIENT_PORT=7")]
    public void An_ensemble_server_ignores_the_variables_of_another_image(int port, string variables) => Assert.Equal(
        port, SettingsOf(EnsembleImage.Plan(Of(variables))).ClientAddress.Port);

    [InstalledFact(Installed.Linux)]
    public void Wurstmeisters_variables_give_the_listeners_the_id_and_the_topics()
    {
        var variables = Of($"{Connect}|HOSTNAME_COMMAND=echo outside|BROKER_ID_COMMAND=expr 3 + 4"
            + "|KAFKA_ADVERTISED_PORT=1|KAFKA_BROKER_RACK=_{HOSTNAME_COMMAND}-rack"
            + "|KAFKA_CREATE_TOPICS=a:3:2, b:1:1:compact");
        var settings = Started(variables);

        Assert.Equal((("", 9092), ("outside", 1)), (settings.Listener, settings.Advertised));
        Assert.Equal((7, "outside-rack"), (settings.BrokerId, settings.Rack));
        Assert.Equal(["a 3 2 ", "b 1 1 compact"], BrokerImage.Plan(variables).Topics.Select(
            t => $"{t.Name} {t.PartitionCount} {t.ReplicationFactor} {t.Configs.FirstOrDefault()?.Value}"));
        Assert.Empty(settings.Warnings);
    }

    [Theory]
    [InlineData("", null, false)]
    [InlineData("", true, true)]
    [InlineData("KAFKA_ADVERTISED_HOST_NAME=k", null, false)]
    [InlineData("ALLOW_PLAINTEXT_LISTENER=yes", null, true)]
    [InlineData($"{Connect}|ZOOKEEPER_CLIENT_PORT=2181", true, true)]
    [InlineData($"{Connect}|ZOOKEEPER_CLIENT_PORT=2181", false, false)]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181", true, false)]
    public void The_container_name_chooses_broker_or_ZooKeeper_only_if_the_environment_is_ambiguous(
        string variables, bool? isCalledBroker, bool isBroker) =>
        Assert.Equal(isBroker, BrokerImage.IsMeant(Of(variables, isCalledBroker)));

    [Theory]
    [InlineData("", "1@localhost:9093")]
    [InlineData("KAFKA_ENABLE_KRAFT=yes|KAFKA_BROKER_ID=4|KAFKA_CFG_LISTENERS=PLAINTEXT://0.0.0.0:1",
        "4@localhost:9093")]
    [InlineData("KAFKA_CFG_PROCESS_ROLES=broker,controller|KAFKA_CFG_LISTENERS=PLAINTEXT://:1,CONTROLLER://:2"
        + "|KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=localhost:2", "1@localhost:2")]
    public void A_broker_without_zookeeper_connect_or_quorum_voters_is_a_single_node_cluster(
        string variables, string voter) =>
        Assert.Equal(voter, $"{Assert.Single(new NodeStorage(Started(Of(variables))).Open().Settings.Node!.Voters)}");

    [Fact]
    public void A_container_formats_new_log_dirs_and_rejects_a_different_CLUSTER_ID_later()
    {
        Assert.Equal("one", new NodeStorage(Started(Of($"{Node}|CLUSTER_ID=one"))).Open().Cluster);
        Assert.Equal("one", new NodeStorage(Started(Of(Node))).Open().Cluster);
        Assert.Contains("Expected two, but read one",
            Assert.Throws<UserError>(() => Started(Of($"{Node}|CLUSTER_ID=two"))).Message);
    }

    [Fact]
    public void KAFKA_INITIAL_CONTROLLERS_FILE_names_the_voters_and_meta_properties_gets_a_node_id()
    {
        Mount("voters", "3@a:9093:bm90LWEtcmVhbC1mb2xkZQ,4@b:9093:bm90LWEtcmVhbC1mb2xkZg\n");
        var settings = Started(Of("KAFKA_CFG_PROCESS_ROLES=broker,controller|KAFKA_CFG_NODE_ID=3"
            + "|KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:9093,b:9093"
            + $"|KAFKA_INITIAL_CONTROLLERS_FILE={_root.At("voters")}"));

        Assert.Equal("3@a:9093,4@b:9093", string.Join(',', new NodeStorage(settings).Open().Settings.Node!.Voters));
        Assert.Contains("node.id=3", File.ReadLines(Path.Combine(settings.LogDir, "meta.properties")));
    }

    [Fact]
    public void KAFKA_CLIENT_USERS_configures_SASL_users_without_adding_Bitnamis_default_user()
    {
        Mount("secret", "a\"\\,b\n");
        var settings = Started(Of($"{Bitnamis}|KAFKA_CFG_LISTENERS=PLAINTEXT://k:1,SASL_PLAINTEXT://k:2"
            + $"|KAFKA_CLIENT_USERS=ann,bo|KAFKA_CLIENT_PASSWORDS_FILE={_root.At("secret")}"));

        Assert.Equal([new("ann", "a\"\\"), new("bo", "b")],
            settings.Logins.Listeners["SASL_PLAINTEXT"].Passwords.ToList());
        Assert.Equal(["ann", "bo", "ann", "bo"], settings.FirstUsers.Select(user => user.Name));
    }

    [Theory]
    [InlineData("/data", "/data", null)]
    [InlineData("/datalog", "/datalog", null)]
    [InlineData("/data /datalog", "/data", "/datalog")]
    [InlineData("", "/data", "/datalog")]
    public void If_only_one_of_dataDir_and_dataLogDir_is_a_named_volume_it_holds_all_data(
        string named, string data, string? log)
    {
        Mount("proc/self/mountinfo", string.Join('\n', ((string[])["/data", "/datalog"]).Select(folder =>
            $"2 1 8:1 /volumes/{(named.Split(' ').Contains(folder) ? "mine" : new('a', 64))}/_data {folder} rw -")));
        var file = EnsembleFile(Of("ZOO_MY_ID=1"));

        Assert.Equal((data, log),
            (file.Find("dataDir")![_root.Path.Length..], file.Find("dataLogDir")?[_root.Path.Length..]));
    }

    [Fact]
    public void An_existing_transaction_log_outside_a_named_volume_stays_there_with_a_warning()
    {
        Mount("proc/self/mountinfo", "2 1 8:1 /volumes/mine/_data /data rw -");
        Mount("datalog/version-2/log.1", "");
        var file = EnsembleFile(Of("ZOO_MY_ID=1"));

        Assert.EndsWith("/datalog", file.Find("dataLogDir"));
        Assert.Contains("ends with this container", Assert.Single(file.Warnings));
    }
}
