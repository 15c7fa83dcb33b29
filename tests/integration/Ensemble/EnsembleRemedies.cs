using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Each test causes a fault, does what the server's message says, and reads the znodes again. All servers
/// have a <c>dataLogDir</c>, which makes each remedy harder.</summary>
public sealed class EnsembleRemedies : IAsyncLifetime
{
    private readonly Cluster _cluster = new(settings => settings with { DataLogDir = settings.DataDir + "-log" });

    public async ValueTask InitializeAsync()
    {
        await _cluster.WaitForLeaderAsync();
        await using (var client = await _cluster.ConnectClientAsync()) await client.CreateAsync("/n", Blob.None);
        await _cluster.WaitUntilConvergedAsync();
        await _cluster.StopAsync(1);
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_server_with_a_damaged_file_copies_everything_once_its_folders_are_moved_away()
    {
        File.WriteAllText(At("1/version-2/currentEpoch"), "damaged");
        var message = Refusal<CorruptFileException>("move the folder version-2 out of dataDir and dataLogDir");
        Assert.Contains("create the empty file .restored", message, StringComparison.Ordinal);

        MoveAway("1/version-2");
        MoveAway("1-log/version-2");

        await AssertRecovered(1);
    }

    [Theory, InlineData("1", "1-log/version-2"), InlineData("1-log", "1/version-2")]
    public async Task A_server_that_has_lost_one_disk_copies_everything_once_the_other_is_cleared(
        string lost, string left)
    {
        MoveAway(lost);
        Refusal<UserError>($"move the folder {At(left)} away");

        MoveAway(left);

        await AssertRecovered(1);
    }

    [Fact]
    public async Task The_advice_for_a_stale_log_a_wrong_myid_and_a_foreign_file_lets_the_server_start()
    {
        File.WriteAllText(At("1/version-2/log.7"), "");
        Refusal<UserError>("away from the folder that is out of date");
        MoveAway("1/version-2/log.7");

        File.WriteAllText(At("1/myid"), "2\n");
        Refusal<UserError>("correct myid");
        File.WriteAllText(At("1/myid"), "1\n");

        File.WriteAllText(At("1/lock"), "mine");
        Refusal<UserError>("move the file away");
        MoveAway("1/lock");

        await AssertRecovered(1);
    }

    [Fact]
    public async Task The_data_of_the_last_server_can_be_copied_to_the_others()
    {
        await _cluster.StopAsync(2);
        foreach (var folder in (string[])["1", "1-log", "2", "2-log"]) MoveAway(folder);
        _cluster.Start(1);
        _cluster.Start(2);
        await _cluster.WaitForWarningAsync("With dataLogDir, do the same with the files version-2/log.* there");

        foreach (var id in _cluster.Peers.Keys) await _cluster.StopAsync(id);
        foreach (var id in (int[])[1, 2])
        {
            MoveAway($"{id}/version-2");
            Copy("3/version-2", "*", $"{id}/version-2");
            foreach (var file in Directory.GetFiles(At($"{id}-log/version-2"), "log.*")) File.Delete(file);
            Copy("3-log/version-2", "log.*", $"{id}-log/version-2");
        }

        await AssertRecovered(1, 2, 3);
    }

    [Fact]
    public async Task A_new_ensemble_starts_without_one_server_if_the_others_have_the_file_initialize()
    {
        foreach (var id in (int[])[2, 3]) await _cluster.StopAsync(id);
        foreach (var folder in Directory.GetDirectories(_cluster.Folder.Path)) MoveAway(folder);
        _cluster.Start(1);
        _cluster.Start(2);
        await _cluster.WaitForWarningAsync("create an empty file 'initialize' in the data folders of 2 others");

        foreach (var id in (int[])[1, 2])
        {
            await _cluster.StopAsync(id);
            File.WriteAllText(At($"{id}/initialize"), "");
            _cluster.Start(id);
        }

        await _cluster.WaitForLeaderAsync();
        await using var client = await _cluster.ConnectClientAsync();
        Assert.Equal("/n", await client.CreateAsync("/n", Blob.None));
    }

    private string Refusal<TError>(string advice) where TError : Exception
    {
        var message = Assert.Throws<TError>(() => _cluster.Start(1)).Message;
        Assert.Contains(advice, message, StringComparison.Ordinal);
        return message;
    }

    private async Task AssertRecovered(params int[] ids)
    {
        foreach (var id in ids) _cluster.Start(id);
        await _cluster.WaitForLeaderAsync();
        await _cluster.WaitUntilConvergedAsync();
        Assert.All(ids, id => Assert.NotNull(_cluster.StatusOf(id).Service.Tree.Find("/n")));
    }

    private string At(string path) => _cluster.Folder.At(path);

    private void MoveAway(string path) => Directory.Move(At(path), At($"away-{Guid.NewGuid():N}"));

    private void Copy(string from, string pattern, string to)
    {
        Directory.CreateDirectory(At(to));
        foreach (var file in Directory.GetFiles(At(from), pattern))
            File.Copy(file, At($"{to}/{Path.GetFileName(file)}"));
    }
}
