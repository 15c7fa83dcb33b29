using System.Runtime.Versioning;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Storage;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Storage;
using Reference.Testing;

namespace Reference.Integration.Operating;

[Trait("Tier", "Full")]
public sealed class PreflightTests : IDisposable
{
    private static readonly byte[] Batch = Batches.Of(0, 0, 1000, "a");

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Preflight_accepts_damage_that_a_start_would_repair_and_changes_no_file()
    {
        Put(Segment.PathOf("logs/t-0", 0, ".log"), [.. Batch, .. Batch[..30]]);
        Put(Segment.PathOf("logs/u-0", 0, ".log.swap"), Batch);
        Put("logs/cleaner-offset-checkpoint", "");
        Put("server.properties", $"zookeeper.connect=127.0.0.1:1\nlog.dirs={_folder.At("logs")},{_folder.At("new")}");
        var before = Content();

        var ran = await Commanded.TryRun($"preflight --offline --broker {_folder.At("server.properties")}");

        Assert.EndsWith("Nothing stands in the way.\n", Operator.AssertSuccess(ran));
        Assert.Equal(before, Content());
    }

    [Fact]
    public async Task One_run_lists_the_refusals_of_files_folders_and_znodes()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 1 });
        await cluster.CreateTopicAsync("t");
        await Store(cluster,
            ("/config/topics/cold", """{"version":1,"config":{"remote.storage.enable":"true"}}"""),
            ("/config/brokers/7", """{"version":1,"config":{"listeners":"A://:1","num.io.threads":"4"}}"""),
            ("/config/users/ann", """{"version":1,"config":{"SCRAM-SHA-256":"hidden"}}"""),
            ("/delegation_token/tokens/one", ""), ("/migration", ""));
        Put("logs/meta.properties", "version=1");
        Put("logs/photos-1/cat.png", "");
        Put(Segment.PathOf("logs/t-0", 0, ".log"), Batch);
        Put("logs/t-0/leader-epoch-checkpoint", "0\n1\nnonsense\n");
        Put("server.properties", $"broker.id=7\nzookeeper.connect={cluster.ZooKeeper}\nlog.dirs={_folder.At("logs")}\n"
            + "create.topic.policy.class.name=a.B\nnum.partitions=many");
        Put("zoo/version-2/snapshot.5", "ZKSN");
        Put("zoo.cfg", $"dataDir={_folder.At("zoo")}\nclientPort=1\naudit.enable=true");

        var ran = await Commanded.TryRun(
            $"preflight --broker {_folder.At("server.properties")} --ensemble {_folder.At("zoo.cfg")}");

        string[] causes =
        [
            "create.topic.policy", "num.partitions", "meta.properties", "photos-1", "leader-epoch-checkpoint",
            "remote.storage.enable", "setting listeners", "users/ann", "delegation tokens", "audit.enable",
            "no transaction log", "migrating to KRaft",
        ];
        Assert.All(causes, cause => Assert.Matches($"(?m)^refused: .*{cause}", ran.StandardOutput));
        Assert.Contains($"Refusals: {causes.Length}.", ran.StandardOutput);
        Assert.Matches("(?m)^warning: .*num.io.threads", ran.StandardOutput);
        Assert.DoesNotContain("hidden", ran.StandardOutput);
        Assert.Equal(1, ran.ExitCode);

        Put("typo.properties", $"zookeeper.connect={cluster.ZooKeeper}/typo\nlog.dirs={_folder.At("new")}");
        ran = await Commanded.TryRun($"preflight --broker {_folder.At("typo.properties")}");
        Assert.Matches("(?m)^not checked: .*/typo has no /cluster/id", ran.StandardOutput);
    }

    [InstalledFact(Installed.Linux), SupportedOSPlatform("linux")]
    public async Task Missing_rights_and_an_old_protocol_are_found_offline()
    {
        var segment = Segment.PathOf("logs/t-0", 0, ".log");
        Put(segment, Batch);
        Put("server.properties", "zookeeper.connect=127.0.0.1:1\ninter.broker.protocol.version=2.8\n"
            + $"log.dirs={_folder.At("logs")},{_folder.At("shut/logs")},{_folder.At("fixed")}");
        File.SetUnixFileMode(_folder.At(segment), UnixFileMode.UserRead);
        Directory.CreateDirectory(_folder.At("shut"), UnixFileMode.UserRead);
        Directory.CreateDirectory(_folder.At("fixed"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var command = $"preflight --offline --broker {_folder.At("server.properties")}";

        // Modes bind root only without its capabilities.
        var ran = await (Environment.IsPrivilegedProcess
            ? Installed.Run("setpriv", "",
                ["--bounding-set=-all", "--inh-caps=-all", ClusterProcess.OwnProgram, .. command.Split(' ')])
            : Commanded.TryRun(command));

        Assert.Contains($"not checked: {_folder.At("shut/logs")}", ran.StandardOutput);
        Assert.Contains($"refused: this user can't write {_folder.At(segment)}", ran.StandardOutput);
        Assert.Contains($"refused: this user can't write {_folder.At("fixed")}", ran.StandardOutput);
        Assert.Contains("refused: with inter.broker.protocol.version=2.8", ran.StandardOutput);
    }

    public void Dispose() => _folder.Dispose();

    private static async Task Store(TestCluster cluster, params (string Path, string Data)[] znodes)
    {
        await using var client = new ZooKeeperClient(
            new() { Connect = cluster.ZooKeeper }, TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(60_000);
        foreach (var (path, data) in znodes) await Create(path, data);

        async Task Create(string path, string data)
        {
            if (path == "" || await client.ExistsAsync(path) is not null) return;
            await Create(path[..path.LastIndexOf('/')], "");
            await client.CreateAsync(path, Blob.Wrap(Encoding.UTF8.GetBytes(data)));
        }
    }

    private List<string> Content() =>
    [
        .. Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(path => path + (File.Exists(path) ? Convert.ToHexString(File.ReadAllBytes(path)) : "")),
    ];

    private void Put(string path, string text) => Put(path, Encoding.UTF8.GetBytes(TestSettings.Escaped(text)));

    private void Put(string path, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.At(path))!);
        File.WriteAllBytes(_folder.At(path), bytes);
    }
}
