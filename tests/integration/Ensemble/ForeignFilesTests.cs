using System.Text;
using Reference.Coordination;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Tests a server that meets files of Apache ZooKeeper, of a newer release, or of its operator.</summary>
public sealed class ForeignFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public ForeignFilesTests() => Put("data/myid", "1\n");

    private string Data => _folder.At("data");

    [Theory, Trait("Rule", "ZAB-DISK-8")]
    [InlineData("data/version-2/log.1", "ZKLG\0\0\0\u0002")]
    [InlineData("data/version-2/snapshot.0", "ZKSN\0\0\0\u0002")]
    [InlineData("data/version-2/snapshot.2a.snappy", "compressed")]
    [InlineData("data/version-2/snapshot.2a.gz", "compressed")]
    [InlineData("data/version-2/currentEpoch", "3")]
    [InlineData("data/snapshot.0", "ZKSN\0\0\0\u0002")]
    [InlineData("log/version-2/log.100000001", "ZKLG\0\0\0\u0002")]
    public void A_folder_of_Apache_ZooKeeper_is_refused_and_left_as_it_is(string name, string content)
    {
        Put(name, content);
        Put("data/version-2/acceptedEpoch.tmp", "4");
        var before = Everything();

        var refusal = ConfiguredServer.Refusal(Data, $"dataLogDir={_folder.At("log")}");

        Assert.Contains("Apache ZooKeeper", refusal, StringComparison.Ordinal);
        AssertNames(name, refusal);
        Assert.DoesNotMatch("delet|remov|corrupt", refusal);
        Assert.Equal(before, Everything());
    }

    [Theory, Trait("Rule", "ZAB-DISK-8")]
    [InlineData("log.1", "RFZLOG\0\u0002")]
    [InlineData("snapshot.5", "RFZSNP\0\u0003")]
    [InlineData("logEnd", "version=1\n")]
    [InlineData("members", "version=2\n1\n")]
    [InlineData("acceptedEpoch", "version=12\n")]
    [InlineData("currentEpoch", "version=1\n")]
    [InlineData("logDir", "version=2\n")]
    public async Task A_file_of_a_newer_format_is_refused_by_name_and_left_as_it_is(string name, string content)
    {
        await using (var server = new ConfiguredServer(Data)) await server.ServingAsync();
        Put($"data/version-2/{name}", content);
        Put("data/version-2/snapshot.9.tmp", "");
        var before = Everything();

        var refusal = ConfiguredServer.Refusal(Data);

        AssertNames($"data/version-2/{name}", refusal);
        Assert.Contains("newer", refusal, StringComparison.Ordinal);
        Assert.Equal(before, Everything());
    }

    [Fact, Trait("Rule", "ZAB-DISK-8")]
    public async Task Recovery_and_purging_leave_the_operators_files_alone()
    {
        string[] names = ["notes.tmp", "notes.txt", "log.1.bak", "log.00ff", "snapshot.backup.tmp"];
        foreach (var name in names) Put($"data/version-2/{name}", "mine");
        await WriteSnapshotsAsync();
        Put("data/version-2/snapshot.abc", "mine");
        await WriteSnapshotsAsync();
        Assert.Equal("mine", await File.ReadAllTextAsync(_folder.At("data/version-2/snapshot.abc")));
        File.Delete(_folder.At("data/version-2/snapshot.abc"));

        File.Delete(_folder.At("data/version-2/currentEpoch"));
        await using var emptied = new ConfiguredServer(Data);

        Assert.Contains(emptied.Warnings, line => line.Contains("data is missing", StringComparison.Ordinal));
        Assert.All(names, name => Assert.Equal("mine", File.ReadAllText(_folder.At($"data/version-2/{name}"))));
    }

    [Theory, Trait("Rule", "ZAB-DISK-8"), InlineData("lock"), InlineData("myid.tmp")]
    public void A_file_that_the_server_would_overwrite_is_refused(string name)
    {
        Put($"data/{name}", "the key is under the mat");
        File.Delete(_folder.At("data/myid"));
        var before = Everything();
        var settings = EnsembleSettings.From(TestSettings.Parse("zoo.cfg", [$"dataDir={Data}", "clientPort=0"]), id: 1);

        var refusal = Assert.Throws<UserError>(() => new ConfiguredServer(settings));

        AssertNames($"data/{name}", refusal.Message);
        Assert.Equal(before, Everything());
    }

    public void Dispose() => _folder.Dispose();

    private async Task WriteSnapshotsAsync()
    {
        await using var server = new ConfiguredServer(Data, "snapCount=2");
        await using var client = await server.ConnectAsync();
        for (HashSet<string> seen = []; seen.Count < 10;)
        {
            await client.SetDataAsync("/", Blob.None);
            seen.UnionWith(Directory.GetFiles(_folder.At("data/version-2"), "snapshot.?????????"));
        }
    }

    private void AssertNames(string file, string message) =>
        Assert.Contains(_folder.At(file).Replace('\\', '/'), message.Replace('\\', '/'), StringComparison.Ordinal);

    private void Put(string name, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.At(name))!);
        File.WriteAllText(_folder.At(name), content, Encoding.Latin1);
    }

    private string[] Everything() =>
    [
        .. Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(path => File.Exists(path) ? $"{path} {File.GetLastWriteTimeUtc(path).Ticks}" : path),
    ];
}
