using Reference.Commands;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Operating;

/// <summary>Tests the settings files that the command <c>cluster</c> writes.</summary>
public sealed class LocalClusterFiles : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData(@"a\users"), InlineData(@"C:\temp\new"), InlineData("dé ta #1=2: 日本\t😀"), InlineData(@"end\")]
    public void A_folder_reads_back_as_it_was_named(string name) =>
        Assert.All(LocalCluster.Prepare(_folder.At(name), 1000, 2000).Processes, process =>
        {
            Assert.Equal(process.DataFolders[0], Value(process, "log.dirs") ?? Value(process, "dataDir"));
            Assert.True(System.Text.Ascii.IsValid(File.ReadAllBytes(process.Configuration)), "Java reads no UTF-8");
        });

    [Fact]
    public void An_override_for_consumer_groups_goes_only_to_the_brokers()
    {
        var cluster = LocalCluster.Prepare(_folder.At("cluster"), 1000, 2000);
        cluster.Override("group.consumer.heartbeat.interval.ms=100");
        Assert.Equal(cluster.Brokers, cluster.Processes.Where(process => process.Overrides.Count > 0));
    }

    [Theory, InlineData("a,b"), InlineData("a\nb")]
    public void A_folder_that_the_settings_cannot_name_is_refused(string name)
    {
        Assert.Contains("--dir", Assert.Throws<UserError>(() => LocalCluster.Prepare(_folder.At(name), 1, 9)).Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public void User_edits_to_a_config_file_survive_new_ports_a_moved_folder_and_enabling_security()
    {
        var broker = LocalCluster.Prepare(_folder.At("old"), 1000, 2000).Brokers.First();
        Edit(broker.Configuration, "default.replication.factor=3", "# mine, é\r\ndefault.replication.factor = 2");
        Edit(broker.Configuration, "group.initial.rebalance.delay.ms=0", "");
        Edit(broker.Configuration, "log.dirs=", "log.dirs = ");
        Edit(broker.Configuration, "admin.serverPort=1050", "admin.serverPort=8080");
        File.AppendAllText(broker.Configuration, "num.partitions=7\\");
        Directory.Move(_folder.At("old"), _folder.At("new"));

        var cluster = LocalCluster.Prepare(_folder.At("new"), 3000, 4000);
        cluster.Secure();

        broker = cluster.Brokers.First();
        Assert.Contains("# mine, é\r\n", File.ReadAllText(broker.Configuration));
        string[] keys = ["default.replication.factor", "group.initial.rebalance.delay.ms", "num.partitions",
            "listeners", "log.dirs", "zookeeper.set.acl"];
        Assert.Equal(["2", null, "7", "SASL_SSL://127.0.0.1:3000", broker.DataFolders[0], "true"],
            keys.Select(key => Value(broker, key)));
        Assert.Null(Value(cluster.Ensemble.First(), "clientPort"));
        Assert.Equal(8080, broker.AdminPort);
    }

    [Fact]
    public void Edits_stay_in_a_folder_that_has_no_record_of_what_was_written()
    {
        var broker = LocalCluster.Prepare(_folder.Path, 1000, 2000).Brokers.First();
        Edit(broker.Configuration, "default.replication.factor=3", "default.replication.factor=2");
        Edit(broker.Configuration, "broker-1/data", "disk-2/data");
        Edit(broker.Configuration, "admin.serverPort=1050", "admin.serverPort=8080");
        foreach (var record in Directory.GetFiles(broker.Folder, ".*")) File.Delete(record);

        LocalCluster.Prepare(_folder.Path, 3000, 4000);

        Assert.Equal(("2", "8080"), (Value(broker, "default.replication.factor"), Value(broker, "admin.serverPort")));
        Assert.EndsWith("disk-2/data", Value(broker, "log.dirs"));
        Assert.Equal("PLAINTEXT://127.0.0.1:3000", Value(broker, "listeners"));
    }

    [Fact]
    public void Edits_of_the_users_and_of_the_files_for_clients_stay()
    {
        LocalCluster.Prepare(_folder.Path, 1000, 2000).Secure();
        Edit(_folder.At("secrets/broker.jaas"), "user_broker=", "user_bob=\"secret\"\nuser_broker=");
        File.AppendAllText(_folder.At("secrets/client.properties"), "acks=all\n");

        LocalCluster.Prepare(_folder.Path, 3000, 4000).Secure();

        Assert.Contains("user_bob", File.ReadAllText(_folder.At("secrets/broker.jaas")));
        Assert.Matches("(?s)127.0.0.1:3000.*acks=all", File.ReadAllText(_folder.At("secrets/client.properties")));
    }

    [Fact]
    public void An_edit_that_hides_a_server_from_the_cluster_is_refused_and_stays()
    {
        var server = LocalCluster.Prepare(_folder.Path, 1000, 2000).Ensemble.First();
        Edit(server.Configuration, "clientPort=2000", "clientPort=2181");

        var error = Assert.Throws<UserError>(() => LocalCluster.Prepare(_folder.Path, 1000, 2000));

        Assert.Matches(@"zoo.cfg:\d+: clientPort.*--ensemble-ports", error.Message);
        Assert.Equal("2181", Value(server, "clientPort"));
    }

    [Fact]
    public void An_edited_config_is_refused_if_it_points_to_the_old_ensemble_or_the_originals_data()
    {
        var broker = LocalCluster.Prepare(_folder.Path, 1000, 2000).Brokers.First();
        Edit(broker.Configuration, ":2002", ":2002/kafka");
        Edit(broker.Configuration, "/data", $"/data,{_folder.At("second")}");
        Directory.CreateDirectory(Path.Combine(broker.DataFolders[0], "t-0"));
        File.WriteAllText(Path.Combine(broker.DataFolders[0], "t-0", "0.log"), "");
        using var copy = _folder.Copy();

        Assert.Contains("zookeeper.connect", Refusal(_folder.Path, ensemblePort: 4000));
        Assert.Contains("log.dirs", Refusal(copy.Path, ensemblePort: 2000));

        static string Refusal(string folder, int ensemblePort) =>
            Assert.Throws<UserError>(() => LocalCluster.Prepare(folder, 1000, ensemblePort)).Message;
    }

    [Fact]
    public void A_linked_file_stays_a_link()
    {
        var file = LocalCluster.Prepare(_folder.Path, 1000, 2000).Brokers.First().Configuration;
        File.Move(file, _folder.At("mine"));
        File.CreateSymbolicLink(file, _folder.At("mine"));

        LocalCluster.Prepare(_folder.Path, 3000, 2000);

        Assert.Contains("127.0.0.1:3000", File.ReadAllText(_folder.At("mine")));
    }

    [Fact]
    public Task An_override_cannot_give_all_brokers_one_id() =>
        Commanded.TryRun("cluster --override broker.id=1").Fails(2, "differs from server to server");

    [Fact, Trait("Tier", "Full")]
    public void One_process_finds_ports_for_hundreds_of_clusters() => Assert.Distinct(Enumerable.Range(0, 120)
        .SelectMany(n => LocalCluster.OnFreePorts(_folder.At($"{n}")).Processes)
        .SelectMany(process => (int[])[process.Port, process.AdminPort]));

    private static string? Value(ClusterProcess process, string key) =>
        Properties.ReadFile(process.Configuration).Find(key);

    private static void Edit(string file, string old, string edited)
    {
        Assert.Contains(old, File.ReadAllText(file));
        File.WriteAllText(file, File.ReadAllText(file).Replace(old, edited));
    }
}

[Collection(OwnProcesses.Name), Trait("Tier", "Full")]
public sealed class EditedCluster
{
    [Fact]
    public async Task A_cluster_runs_with_edits_and_overrides_and_with_sessions_for_a_busy_machine()
    {
        using var folder = new TemporaryFolder();
        var layout = LocalCluster.OnFreePorts(folder.At(@"a\users"));
        foreach (var broker in layout.Brokers) File.AppendAllText(broker.Configuration, "num.partitions=7\n");

        await using var cluster = new BackgroundProcess(ClusterProcess.OwnProgram, "cluster", "--dir", layout.Folder,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}",
            "--override", "default.replication.factor=2", "--override", "maxClientCnxns=77");
        await cluster.UntilItPrints("^bootstrap: ");

        await layout.Run("topics --create --topic t");
        Assert.Matches(@"(?m)^t +6 +\d +\d +\d,\d ", await layout.Run("topics --describe --topic t"));
        var words = await Task.WhenAll(layout.Ensemble.SelectMany(_ => (string[])["conf", "cons"],
            (server, word) => ClusterProbe.FourLetterWord("127.0.0.1", server.Port, word)));
        Assert.Contains("maxClientCnxns=77", words[0]);
        Assert.Contains("to=18000", string.Concat(words));
    }
}
