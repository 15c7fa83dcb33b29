using Microsoft.Extensions.Logging.Abstractions;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Zab;
using static Reference.Integration.Ensemble.ServerOnDisk;

namespace Reference.Integration.Ensemble;

/// <summary>Tests a controller's storage on a disk with room for three snapshots and a half.</summary>
[Trait("Rule", "LIMIT-DISK-13")]
public sealed class SnapshotsOnFullDisk : IDisposable
{
    private const int SnapshotBytes = 100_000;

    private readonly SmallMemoryDisk _disk = new();
    private readonly EnsembleStorage _storage;

    public SnapshotsOnFullDisk()
    {
        _disk.CreateFolder(StorageNames.Folder);
        _storage = new(_disk, Recovery.Run(_disk, NullLogger.Instance), 3, _ => { }, SystemClock.Instance,
            NullLogger.Instance)
        { KeepsHeadroom = true };
    }

    public void Dispose() => _storage.Dispose();

    [Fact]
    public async Task A_snapshot_that_does_not_fit_on_the_disk_is_skipped_and_leaves_no_file()
    {
        await TakeThreeSnapshots();
        var files = _disk.Files.ToList();

        Assert.Null(await TakeSnapshot(4));

        Assert.Equal(files, _disk.Files);
    }

    [Theory, InlineData(3.5, new uint[] { 3, 7 }), InlineData(2.0, new uint[] { 7 })]
    public async Task A_follower_on_a_full_disk_deletes_old_snapshots_to_install_its_leaders(double room, uint[] kept)
    {
        await TakeThreeSnapshots();
        _disk.Total = (long)(SnapshotBytes * room);

        foreach (var write in FirstEpoch) _storage.Add(write);
        _storage.Add(new InstallSnapshot(Zxid.Of(1, 7), new(new byte[SnapshotBytes])));
        _storage.Add(new AcceptEpoch(2));
        _storage.Close();
        await _storage.RunAsync();

        Assert.Equal(kept.Select(counter => Zxid.Of(1, counter)), Recovery.Zxids(_disk, "snapshot."));
        var recovered = Recovery.Run(_disk, NullLogger.Instance);
        recovered.Log.Dispose();
        Assert.Equal((Zxid.Of(1, 7), true), (recovered.Durable.History.Last, recovered.Durable.HasVote));
    }

    private async Task TakeThreeSnapshots()
    {
        for (var counter = 1u; counter <= 3; counter++) Assert.Equal(SnapshotBytes, await TakeSnapshot(counter));
    }

    private Task<long?> TakeSnapshot(uint counter) =>
        _storage.TakeSnapshotAsync(Zxid.Of(1, counter), [new byte[SnapshotBytes]], null);

    private sealed class SmallMemoryDisk() : MemoryDisk(SystemClock.Instance)
    {
        public long Total { get; set; } = SnapshotBytes * 7 / 2;

        public override (long Total, long Usable)? SpaceAt(string path) =>
            (Total, Total - (SnapshotBytes * Recovery.Zxids(this, "snapshot.").Count));
    }
}
