using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

[Trait("Rule", "ZAB-DISK-11")]
public sealed class StandaloneRecoveryTests : IDisposable
{
    private const int Znodes = 250, MaxExtraZnodes = 20_000;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData(false, false), InlineData(false, true), InlineData(true, false)]
    public async Task A_standalone_server_serves_a_backup_of_only_its_snapshots_and_logs(
        bool hasRunEmpty, bool hasDataLogDir)
    {
        var last = await Fill("old");
        if (hasRunEmpty) await Write("new", 0, 1);
        foreach (var file in Files("new", "log.*")) File.Delete(file);
        Copy("snapshot.*", "new");
        Copy("log.*", hasDataLogDir ? "logs" : "new");

        string[] lines = hasDataLogDir ? [$"dataLogDir={_folder.At("logs")}"] : [];
        await using var server = new ConfiguredServer(_folder.At("new"), lines);

        Assert.True(await AssertServes(server, Znodes) > last);
    }

    [Fact]
    public async Task A_standalone_server_serves_a_transaction_log_that_is_shorter_than_its_recorded_end()
    {
        await Fill("old");
        Copy("*", "new");
        await Write("old", Znodes, 1);
        Copy("logEnd", "new");

        await using var server = new ConfiguredServer(_folder.At("new"));

        await AssertServes(server, Znodes);
    }

    [Fact]
    public async Task A_standalone_server_starts_without_a_log_file_that_its_snapshot_covers()
    {
        await Write("old", 0, Znodes, "snapCount=20", logFiles: 4);
        var logs = Files("old", "log.*").OrderBy(file => Convert.ToInt64(file.Split('.')[^1], 16)).ToList();
        Assert.True(logs.Count > 3);
        File.Delete(logs[1]);

        await using var server = new ConfiguredServer(_folder.At("old"));

        await AssertServes(server, Znodes);
    }

    [Fact]
    public async Task A_standalone_server_refuses_a_history_with_a_gap_and_changes_nothing()
    {
        await Fill("old");
        foreach (var file in Files("old", "snapshot.*").Concat(Files("old", "log.1"))) File.Delete(file);
        var before = Files("old", "*").Order().Select(file => (file, Convert.ToHexString(File.ReadAllBytes(file))));
        var files = before.ToList();

        var refusal = Assert.Throws<UserError>(() => new ConfiguredServer(_folder.At("old")));

        Assert.Contains("Restore the missing file", refusal.Message);
        Assert.Equal(files, before);
    }

    private static async Task<long> AssertServes(ConfiguredServer server, int count)
    {
        await using var client = await server.ConnectAsync();
        Assert.Equal(count, (await client.GetChildrenAsync("/")).Count(name => name.StartsWith('n')));
        Assert.Contains(server.Warnings, line => line.Contains("No other server has a copy"));
        await client.CreateAsync("/after", Blob.None);
        return (await client.GetDataAsync("/after")).Stat.Czxid;
    }

    /// <summary>Writes in two epochs, and returns the last zxid.</summary>
    private async Task<long> Fill(string folder)
    {
        await Write(folder, 0, Znodes - 1);
        return await Write(folder, Znodes - 1, 1);
    }

    private async Task<long> Write(string folder, int first, int count, string setting = "snapCount=100",
        int logFiles = 0)
    {
        await using var server = new ConfiguredServer(_folder.At(folder), setting);
        await using var client = await server.ConnectAsync();
        foreach (var n in Enumerable.Range(first, count)) await client.CreateAsync($"/n{n}", Blob.None);
        // The next log file begins only once the last snapshot is written, which can take many transactions.
        for (var n = 0; n < MaxExtraZnodes && Files(folder, "log.*").Length < logFiles; n++)
            await client.CreateAsync($"/extra{n}", Blob.None);
        return (await client.GetDataAsync($"/n{first + count - 1}")).Stat.Czxid;
    }

    private string[] Files(string folder, string pattern) =>
        Directory.GetFiles(Directory.CreateDirectory(_folder.At($"{folder}/version-2")).FullName, pattern);

    private void Copy(string pattern, string to)
    {
        var target = Directory.CreateDirectory(_folder.At($"{to}/version-2")).FullName;
        foreach (var file in Files("old", pattern)) File.Copy(file, Path.Combine(target, Path.GetFileName(file)), true);
    }
}
