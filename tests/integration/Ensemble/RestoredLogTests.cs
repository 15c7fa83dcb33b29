using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Zab;
using static Reference.Integration.Ensemble.ServerOnDisk;

namespace Reference.Integration.Ensemble;

/// <summary>An ensemble server starts from a copy of its folder.</summary>
public sealed class RestoredLogTests
{
    private const string FirstLog = "version-2/log.1";

    private static readonly Write[] NewEpoch = [new GainVote(), new AcceptEpoch(1), new EnterEpoch(1)];

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "ZAB-DISK-12"), Trait("Tier", "Full")]
    public async Task A_log_that_is_older_than_its_saved_end_keeps_its_vote_only_in_a_backup(bool isBackup)
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder)) await first.WriteAsync([.. NewEpoch, Entry(1, 1)]);
        using var copy = folder.Copy();
        await using (var second = new ServerOnDisk(folder)) await second.WriteAsync(Entry(1, 2));
        File.Copy(folder.At(StorageNames.LogEnd), copy.At(StorageNames.LogEnd), overwrite: true);
        File.SetLastWriteTimeUtc(copy.At(FirstLog), DateTime.UtcNow.AddHours(isBackup ? -1 : 1));

        await using var restarted = new ServerOnDisk(copy);

        Assert.Equal(isBackup, restarted.Recovered.Durable.HasVote);
    }

    [Theory, InlineData(0), InlineData(-8), Trait("Rule", "ZAB-DISK-12")]
    public async Task A_copy_of_a_log_that_was_cut_off_counts_as_data_loss(int shift)
    {
        using var folder = new TemporaryFolder();
        await using (var first = new ServerOnDisk(folder))
            await first.WriteAsync([.. NewEpoch, Entry(1, 1), Entry(1, 2)]);
        var cut = LogContent.Read(new FileDisk(folder.Path), FirstLog, isLast: true).Records[0].End + shift;
        using (var log = File.OpenWrite(folder.At(FirstLog))) log.SetLength(cut);
        File.SetLastWriteTimeUtc(folder.At(FirstLog), DateTime.UtcNow.AddHours(-1));

        await using var restarted = new ServerOnDisk(folder);

        Assert.False(restarted.Recovered.Durable.HasVote);
    }
}
