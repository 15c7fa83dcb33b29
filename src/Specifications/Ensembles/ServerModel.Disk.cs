using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies which data a server has in memory and on disk, and which transactions it has applied.</summary>
internal sealed partial class ServerModel
{
    /// <summary>When this server becomes a leader or follower, some of its earlier disk writes may still be in
    /// progress. This field counts how many of them haven't finished yet.</summary>
    private int _olderWrites;

    /// <summary>The data that is certainly on disk.</summary>
    public DiskModel Disk { get; private set; } = disk;

    /// <summary>The server's data in memory, including changes that aren't on disk yet.</summary>
    public DiskModel Memory { get; private set; } = disk;

    public ImmutableArray<Write> PendingWrites { get; private set; } = [];

    /// <summary>The zxid of the last transaction that the server has applied.</summary>
    public long Applied { get; private set; } = disk.Log.Start;

    public LogModel Log => Memory.Log;

    private void Store(Write write)
    {
        Memory = Memory.After(write);
        PendingWrites = PendingWrites.Add(write);
        Term = Term with { StartedWrites = Term.StartedWrites.Add(write) };
        Require(new Persist(write));
    }

    /// <summary>Notes that the disk has completed <c>count</c> writes. If the server's role (such as leader or
    /// follower) changed during a write, the server doesn't acknowledge that write (ZAB-DISK-2).</summary>
    private void FinishWrites(int count)
    {
        var finished = PendingWrites[..count];
        foreach (var write in finished.Skip(_olderWrites))
            Term = Term with { FinishedWrites = Term.FinishedWrites.Add(write) };
        Disk = Disk.After(finished);
        PendingWrites = PendingWrites[count..];
        _olderWrites = Math.Max(0, _olderWrites - count);
        if (IsElecting && finished.Contains(new GainVote())) BeginRound(Round);
        if (Follows) Acknowledge(finished);
    }

    /// <summary>Notes that a snapshot is on disk. The server removes old transactions from memory, but keeps a few for
    /// slow followers (ZAB-DISK-5).</summary>
    private void FinishSnapshot(long zxid)
    {
        Disk = Disk.WithSnapshot(zxid);
        Memory = Memory.WithSnapshot(Log.UpTo(zxid).AllZxids.SkipLast(setup.Retained).LastOrDefault());
    }

    /// <summary>Applies each transaction up to the given zxid once, in the order of the log (ZAB-BCAST-7).</summary>
    private void ApplyUpTo(long zxid)
    {
        foreach (var entry in Log.After(Applied).UpTo(zxid).Entries) Require(new Deliver(entry.Zxid, entry.Txn));
        Applied = zxid;
    }
}
