using Reference.Coordination;
using Reference.Integration.Hosting;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

[Trait("Setting", "dataLogDir")]
public sealed class LogFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private int _starts;

    private string Data => _folder.At("data");

    [Fact, Trait("Rule", "ZAB-DISK-9")]
    public async Task A_log_in_dataDir_moves_to_dataLogDir_and_grows_there()
    {
        await WriteAsync(null);

        await WriteAsync("fast");
        await WriteAsync("fast");

        Assert.Empty(Logs("data"));
        Assert.NotEmpty(Logs("fast"));
        Assert.Empty(Directory.GetFiles(_folder.At("fast/version-2"), "snapshot.*"));
    }

    [Theory, Trait("Rule", "ZAB-DISK-9"), InlineData(false), InlineData(true)]
    public async Task An_interrupted_move_is_finished(bool wasRecorded)
    {
        await WriteAsync(null);
        CopyLogs("data", "fast");
        if (wasRecorded) File.WriteAllText(_folder.At("data/version-2/logDir"), $"version=1\n{_folder.At("fast")}\n");
        File.Delete(Logs(wasRecorded ? "data" : "fast")[^1]);

        await WriteAsync("fast");

        Assert.Empty(Logs("data"));
    }

    [Theory, Trait("Rule", "ZAB-DISK-9"), InlineData(null), InlineData("other")]
    public async Task A_server_does_not_start_without_its_log(string? changed)
    {
        await WriteAsync("fast");

        Assert.Contains($"dataLogDir={_folder.At("fast")}", Refusal(Data, Line(changed)), StringComparison.Ordinal);

        CopyLogs("fast", changed ?? "data");
        await WriteAsync(changed);
        Assert.Matches("last kept|different transaction logs", Refusal(Data, Line("fast")));
        await WriteAsync(changed);
    }

    [Fact, Trait("Rule", "ZAB-DISK-9")]
    public async Task A_server_waits_for_a_disk_that_is_not_mounted()
    {
        await WriteAsync("fast");
        Directory.Move(_folder.At("fast"), _folder.At("away"));

        Assert.Contains("Mount that disk", Refusal(Data, Line("fast")), StringComparison.Ordinal);

        Directory.Delete(_folder.At("fast"), recursive: true);
        Directory.Move(_folder.At("away"), _folder.At("fast"));
        await WriteAsync("fast");
    }

    [Fact, Trait("Rule", "ZAB-DISK-9")]
    public async Task A_server_refuses_the_dataLogDir_of_another_server()
    {
        await WriteAsync("fast");
        var second = _folder.At("second");

        Assert.Contains("lacks the files", Refusal(second, Line("fast")), StringComparison.Ordinal);
        Assert.Contains("is the dataDir of a server", Refusal(second, Line("data")), StringComparison.Ordinal);
        await using (var own = new ConfiguredServer(second)) await own.ServingAsync();
        Assert.Contains("different transaction logs", Refusal(second, Line("fast")), StringComparison.Ordinal);

        await WriteAsync("fast");
    }

    [Fact]
    public async Task Another_name_of_dataDir_is_the_same_folder()
    {
        await WriteAsync("data/");
        Directory.CreateSymbolicLink(_folder.At("link"), Data);

        await WriteAsync("link");

        Assert.NotEmpty(Logs("data"));
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Starts the server, checks that it has the writes of all earlier starts, and adds more.</summary>
    private async Task WriteAsync(string? logFolder)
    {
        const int Writes = 6;
        await using var server = new ConfiguredServer(Data, Line(logFolder), "snapCount=4");
        await using var client = await server.ConnectAsync();
        for (var i = 0; i < Writes; i++) await client.SetDataAsync("/", Blob.None, version: _starts * Writes + i);
        _starts++;
    }

    private string Line(string? logFolder) => logFolder is null ? "" : $"dataLogDir={_folder.At(logFolder)}";

    private string[] Logs(string folder) =>
        [.. Directory.GetFiles(_folder.At($"{folder}/version-2"), "log.*").Order(StringComparer.Ordinal)];

    private void CopyLogs(string from, string to)
    {
        var target = Directory.CreateDirectory(_folder.At($"{to}/version-2")).FullName;
        foreach (var file in Logs(from)) File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
    }
}
