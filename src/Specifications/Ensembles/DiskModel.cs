using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies what a server's disk contains, and how each write changes the disk.</summary>
internal sealed record DiskModel(int AcceptedEpoch, int CurrentEpoch, bool MayVote, LogModel Log)
{
    /// <summary>The disk of a server that is new, or that has lost all its data.</summary>
    public static DiskModel Empty { get; } = new(0, 0, MayVote: false, new(0, []));

    public DiskModel After(IEnumerable<Write> writes) => writes.Aggregate(this, (disk, write) => disk.After(write));

    public DiskModel After(Write write) => write switch
    {
        AcceptEpoch w => this with { AcceptedEpoch = w.Epoch },
        EnterEpoch w => this with { CurrentEpoch = w.Epoch },
        GainVote => this with { MayVote = true },
        Append w when w.Zxid.Value > Log.Start => this with { Log = Log.Add(new(w.Zxid, w.Txn)) },
        Truncate w => this with { Log = Log.UpTo(w.Zxid.Value) },
        InstallSnapshot w => this with { Log = new(w.Zxid.Value, []) },
        _ => this,
    };

    /// <summary>Returns a copy of this disk model in which a snapshot replaces all transactions up to the given
    /// zxid.</summary>
    public DiskModel WithSnapshot(long zxid) => this with { Log = Log.After(zxid) };

    public Durable ToDurable() => new(AcceptedEpoch, CurrentEpoch, Log.ToHistory()) { HasVote = MayVote };

    public bool Matches(Durable disk) =>
        (AcceptedEpoch, CurrentEpoch, MayVote) == (disk.AcceptedEpoch, disk.CurrentEpoch, disk.HasVote)
        && Log.Start == disk.History.Base.Value && Log.Entries.SequenceEqual(disk.History.Entries);
}
