using Microsoft.Extensions.Logging;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Integration.Storage;

/// <summary>Flips each bit of a server's identity and membership files. Startup must behave as without the damage, or
/// report the file by name.</summary>
[Trait("Tier", "Nightly")]
public sealed class MetadataBitFlipTests
{
    private static readonly IClock Clock = SystemClock.Instance;

    private static readonly BrokerSettings Node = BrokerSettings.From(Properties.Parse("server.properties",
    [
        "process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@localhost:9093", "log.dirs=a,b",
        "controller.listener.names=CONTROLLER", "listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
    ]));

    [Theory]
    [InlineData("a/myid"), InlineData("a/version-2/members"), InlineData("a/version-2/servers")]
    [InlineData("a/version-2/logDir"), InlineData("b/version-2/owner")]
    [InlineData("a/version-2/ensembleId"), InlineData("b/version-2/ensembleId")]
    public void A_flipped_bit_in_an_ensemble_servers_identity_files_is_harmless_or_reported(string path)
    {
        Check(path, (disk, log) => Start(disk, log, voters: 2), (disk, log) =>
        {
            Start(disk, log, voters: 3);
            FoundersFile.Write(new Subfolder(disk, "a"), [new(1), new(2), new(3)]);
            EnsembleIdFile.WriteAsync(new Subfolder(disk, "a"), new(42, 1, 1) { IsCommitted = true }).GetAwaiter()
                .GetResult();
            Start(disk, log, voters: 2);
        });

        static string Start(IDisk disk, ILogger log, int voters)
        {
            var settings = EnsembleSettings.From(Properties.Parse("zoo.cfg",
            [
                "dataDir=a", "dataLogDir=b", "clientPort=2181",
                .. Enumerable.Range(1, voters).Select(id => $"server.{id}=host-{id}:2888:3888"),
            ]), id: 1);
            using var folders = new ServerFolders(settings, new Subfolder(disk, "a"), log, new Subfolder(disk, "b"));
            var recovered = folders.Recover(log);
            recovered.Log.Dispose();
            settings = EarlierLines.AddTo(settings, folders.Disk);
            folders.Remember(settings, recovered.Durable);
            return $"{recovered.Id} {string.Join(',', recovered.Durable.Founders ?? [])} {settings.WasEdited} "
                + EarlierLines.TextOf(settings.EarlierLines);
        }
    }

    [Theory]
    [InlineData("a/meta.properties"), InlineData("b/meta.properties"), InlineData("a/log-folders")]
    [InlineData("b/log-folders"), InlineData("a/t-0/partition.metadata")]
    public void A_flipped_bit_in_the_metadata_files_of_log_dirs_is_harmless_or_reported(string path)
    {
        var (partitions, topic) = (new PartitionId[] { new("t", 0), new("t", 1) }, new TopicUuid(-12345, 67890));
        Check(path, (disk, log) => Start(disk, log, isNew: false), (disk, log) => Start(disk, log, isNew: true));

        string Start(IDisk disk, ILogger log, bool isNew)
        {
            using var dirs = new LogDirs(new Subfolder(disk, "a"), Node, [new Subfolder(disk, "b")]);
            dirs.Lock();
            dirs.CheckOwner(1);
            var assigned = dirs.NeedsAssignment && !isNew ? partitions : [];
            var folders = LogFolders.Open(dirs, Clock, _ => new(), "boot", log, assigned);
            dirs.Join(1, "ours");
            foreach (var partition in isNew ? partitions : []) folders.Create(partition, new(), isNew);
            if (isNew) PartitionMetadata.Write(disk, "a/t-0", topic);
            var stored = PartitionMetadata.Read(disk, "a/t-0", log);
            return $"{folders.Logs.Count()} {string.Join(',', folders.Lost.Partitions)} {dirs.ReadMeta()?.ClusterId} "
                + (stored == topic || PartitionMetadata.IsDamagedFormOf(stored, topic));
        }
    }

    [Theory]
    [InlineData("a/meta.properties"), InlineData("b/meta.properties"), InlineData("a/bootstrap.properties")]
    [InlineData("admitted"), InlineData("controllers")]
    public void A_flipped_bit_in_the_files_of_a_node_with_process_roles_is_harmless_or_reported(string path)
    {
        Check(path, Start, (disk, _) =>
        {
            StorageOn(disk).Format("ours", [], []);
            ChecksummedNodeFile.Replace(disk, "admitted", new ServerAuthorization(1, true, ["User:a"]).ToJson());
            ChecksummedNodeFile.Replace(disk, "controllers", $"{Node.Node!.Connect}\n2@other:9093");
        });

        static NodeStorage StorageOn(IDisk disk) => new(Node, folder => new Subfolder(disk, Path.GetFileName(folder)));

        static string Start(IDisk disk, ILogger log)
        {
            var known = new KnownControllers(Node.Node!, Clock, log);
            known.KeepIn(disk);
            return $"{StorageOn(disk).Open().Cluster} {string.Join(',', known.All)} "
                + new ControllerListenerAuthorizer(Node, disk, isNew: false, Clock, log).Own.ToJson();
        }
    }

    private static void Check(string path, Func<IDisk, ILogger, string> start, Action<IDisk, ILogger> fill)
    {
        var (right, length) = (start(Filled(), new LogOnDisk.LineLogger()), Filled().Find(path).Length);
        Assert.NotEqual(0, length);

        for (var bit = 0; bit < 8 * length; bit++)
        {
            var (disk, logged) = (Filled(), new LogOnDisk.LineLogger());
            disk.Find(path).FlipBit(bit / 8, bit % 8);
            try
            {
                if (start(disk, logged) == right) continue;
            }
            catch (Exception e) when (e is CorruptFileException or UserError)
            {
                logged = [e.Message];
            }
            // Require the directory in the message too, because a file name such as "servers" is also an ordinary word.
            var name = path.Contains(StorageNames.Folder) ? path[2..] : Path.GetFileName(path);
            Assert.True(logged.Exists(line => line.Contains(name)), $"bit {bit}: {string.Join('\n', logged)}");
        }

        MemoryDisk Filled()
        {
            var disk = new MemoryDisk(Clock) { WritesThrough = true };
            fill(disk, new LogOnDisk.LineLogger());
            return disk;
        }
    }
}
