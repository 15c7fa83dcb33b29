using System.Buffers.Binary;
using System.IO.Compression;
using Reference.Commands;
using Reference.Ensemble.Import;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.OtherClients;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Ensemble;

public sealed class ImportTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    /// <summary>A copy of Apache's files that a test may damage.</summary>
    private string Source
    {
        get
        {
            if (field is not null) return field;
            field = Directory.CreateDirectory(_folder.At("source")).FullName;
            ZipFile.ExtractToDirectory(WrittenByApache.Recording, field);
            return field;
        }
    }

    [InstalledFact(Installed.ApacheZooKeeper, Installed.Kazoo), Trait("Rule", "COORD-IMPORT-2")]
    [Trait("Tier", "Nightly")]
    public async Task A_new_ensemble_has_the_same_znodes_Stats_ACLs_and_sessions()
    {
        await using var apache = new WrittenByApache();
        await apache.WriteAsync();
        Assert.Equal(0, await ImportAsync(apache.DataDir, _folder.At("1"), _folder.At("2")));
        string[] lines =
        [
            .. Enumerable.Range(1, 3).Select(id => $"server.{id}=127.0.0.1:{Ports.Free()}"),
            "znode.container.checkIntervalMs=100",
        ];
        await using ConfiguredServer one = Start(1), two = Start(2, $"dataLogDir={_folder.At("log")}"),
            empty = Start(3);
        await empty.ServingAsync();

        var znodes = await Tools.KazooAsync("dump", empty.Address);

        Assert.Equal(apache.Znodes.Where(IsCompared), znodes.Where(IsCompared));
        Assert.Equal(3_600_000, empty.Server.Status.Service.Tree.Find("/plain/ttl")!.TtlMs);
        Assert.Equal(["True /n-0000000408", "True", "None"],
            await Tools.KazooAsync("resume", one.Address, ["/last", .. apache.Session]));

        static bool IsCompared(string line) => !line.StartsWith("'/zookeeper/config'");

        ConfiguredServer Start(int id, params string[] more) =>
            new(ConfiguredServer.WithId(_folder.At($"{id}"), id), [.. lines, .. more]);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void Each_snapshot_gives_the_same_state_with_the_logs_after_it()
    {
        var (hash, snapshots) = (Read(), Files("snapshot."));
        Assert.Superset(new HashSet<string> { ".0", ".gz", ".snappy" },
            snapshots.Select(file => Path.GetExtension(file)).ToHashSet());

        foreach (var newest in snapshots.Reverse())
        {
            File.Delete(newest);
            Assert.Equal(hash, Read());
        }
        Assert.Empty(_warnings);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-2")]
    public void The_import_ignores_the_config_znode_that_each_ZooKeeper_server_rewrites_at_startup()
    {
        var started = ApacheTree.New();
        var config = started.Znodes["/zookeeper/config"];
        (config.Data, config.Version, config.Mzxid, config.MtimeMs) = ([.. "version=1"u8], -1, 1, 1_700_000_000_000);

        Assert.Equal(
            Conversion.Of(ApacheTree.New(), 1, _warnings.Add).Hash, Conversion.Of(started, 1, _warnings.Add).Hash);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void What_a_crash_leaves_is_skipped_with_a_warning()
    {
        var hash = Read();
        Change(Files("snapshot.")[^1], bytes => bytes[..(bytes.Length / 2)]);
        Change(Files("log.")[^1], bytes =>
        {
            var end = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            bytes.AsSpan(16, 30).CopyTo(bytes.AsSpan(end));
            return bytes;
        });

        Assert.Equal(hash, Read());
        Assert.Equal(2, _warnings.Count);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void No_changed_byte_of_a_log_gives_other_data()
    {
        var (hash, log) = (Read(), Files("log.")[^1]);
        var original = File.ReadAllBytes(log);
        var used = original.AsSpan().LastIndexOfAnyExcept((byte)0);
        var firstRecords = 16 + 12 + BinaryPrimitives.ReadInt32BigEndian(original.AsSpan(24));
        foreach (var at in Enumerable.Range(0, 30).Concat(Enumerable.Range(firstRecords, 16))
            .Concat(Enumerable.Range(used - 64, 65)))
        {
            Change(log, _ => [.. original[..at], (byte)(original[at] ^ 1), .. original[(at + 1)..]]);
            var failure = Record.Exception(() => Assert.Equal(hash, Read()));
            Assert.True(failure is null or CorruptFileException, $"byte {at}");
        }
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void Missing_and_cut_files_are_named()
    {
        var logs = Files("log.");
        Change(logs[^1], bytes => bytes[..(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) - 3)]);
        Assert.Equal(logs[^1], Assert.Throws<CorruptFileException>(() => Read()).File);

        foreach (var snapshot in Files("snapshot.").Skip(1)) File.Delete(snapshot);
        File.Delete(logs[1]);
        Assert.Contains("are missing", Assert.Throws<CorruptFileException>(() => Read()).Message);

        Change(Files("snapshot.")[0], bytes => bytes[..^1]);
        Assert.Contains("snapshot.0", Assert.Throws<CorruptFileException>(() => Read()).Message);

        foreach (var log in logs) File.Delete(log);
        Assert.Contains("--from-log", Assert.Throws<UserError>(() => Read()).Message);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void A_tree_that_differs_from_its_digest_is_refused()
    {
        // With this name, the first snapshot passes for the last one, so most transactions are never replayed.
        var snapshots = Files("snapshot.");
        foreach (var snapshot in snapshots.Skip(1)) File.Delete(snapshot);
        File.Move(snapshots[0], Path.ChangeExtension(snapshots[^1], null));

        Assert.Contains("--ignore-digest", Assert.Throws<UserError>(() => Read()).Message);
    }

    [Fact, Trait("Rule", "COORD-IMPORT-3")]
    public async Task A_refused_import_leaves_every_target_as_it_was()
    {
        var (fresh, used) = (_folder.At("fresh"), _folder.At("used"));
        Assert.Equal(0, await ImportAsync(Source, used));
        var before = Directory.GetFiles(used, "*", SearchOption.AllDirectories).Select(File.ReadAllBytes).ToList();
        File.WriteAllText(_folder.At("file"), "");

        Assert.Equal(2, await ImportAsync(Source, fresh, used));
        Assert.Equal(2, await ImportAsync(used, fresh));
        Assert.Equal(1, await ImportAsync(Source, fresh, _folder.At("file/below")));
        Change(Files("log.")[^1], bytes => bytes[..40]);
        Assert.Equal(1, await ImportAsync(Source, fresh));

        Assert.False(Directory.Exists(fresh));
        Assert.Equal(before, Directory.GetFiles(used, "*", SearchOption.AllDirectories).Select(File.ReadAllBytes));
    }

    public void Dispose() => _folder.Dispose();

    private static Task<int> ImportAsync(string from, params string[] to) =>
        Root.RunAsync(["import", "--from", from, .. to.SelectMany(folder => (string[])["--to", folder])]);

    private static void Change(string file, Func<byte[], byte[]> change) =>
        File.WriteAllBytes(file, change(File.ReadAllBytes(file)));

    private ulong Read() => new ApacheFolder(Source, Source).Read(_warnings.Add).Hash;

    private string[] Files(string prefix) =>
    [
        .. Directory.GetFiles(Source, prefix + "*")
            .OrderBy(file => Convert.ToInt64(Path.GetFileName(file).Split('.')[1], 16)),
    ];
}
