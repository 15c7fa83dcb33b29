using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Tests ZAB's data types, such as the transaction history, against a simple reimplementation with plain lists
/// and numbers. The simulation applies the same random writes and lookups to both implementations, and compares the
/// results.</summary>
internal sealed partial class DataWorld : RandomWorld<DataWorld>, IWorld<DataWorld>
{
    private const string SnapshotIsAhead = "a snapshot is ahead of the log", ManyEpochs = "a log has several epochs";

    private static readonly Requirement
        Contents = new("ZAB-DISK-3", "a disk contains the result of all its writes and snapshots"),
        Searches = new("ZAB-SYNC-2", "a search in a history gives the same result as a search in a plain list");

    private DiskModel _model = null!;
    private Durable _disk = null!;

    private enum Kind { Start, Append, Search, Order, Equality, Settings, Write, Snapshot }

    public static IReadOnlyList<string> Kinds { get; } =
        ["start", "append", "search", "order", "equality", "settings", "!write", "!snapshot"];

    public static IReadOnlyList<string> Goals { get; } = [SnapshotIsAhead, ManyEpochs];

    private LogModel Log => _model.Log;

    protected override void Start()
    {
        _model = DiskModel.Empty with { MayVote = Dice.OneIn(2) };
        _disk = _model.MayVote ? Durable.New : Durable.Empty;
        CompareDisks();
    }

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = (int)Kind.Append; kind < Kinds.Count; kind++) moves.Add(new(kind, 0));
    }

    protected override void Take(Move move)
    {
        switch ((Kind)move.Kind)
        {
            case Kind.Append: Store(NextAppend()); break;
            case Kind.Write: Store(AnyWrite()); break;
            case Kind.Snapshot: TakeSnapshot(Dice.ZxidNear(Dice.ZxidIn(Log).Value)); break;
            case Kind.Search: Search(new(Math.Max(0, Dice.Near(Dice.ZxidIn(Log).Value)))); break;
            case Kind.Order: CheckOrder(); break;
            case Kind.Equality: CheckEquality(); break;
            case Kind.Settings: CheckSettings(); break;
        }
    }

    /// <summary>Generates a disk write that appends a transaction. It sometimes skips a zxid, as a faulty server might.
    /// This tests lookups in a history with gaps.</summary>
    private Append NextAppend()
    {
        var epoch = Math.Max(1, Zxids.EpochOf(Log.Last) + Dice.AnyOf(0, 0, 0, 1, 2));
        var gap = Dice.OneIn(8) ? 1 : 0;
        return new(new(Zxids.Next(Log.Last, epoch) + gap), Dice.Payload());
    }

    private Write AnyWrite() => Dice.AnyOf<Write>(
        new AcceptEpoch(_model.AcceptedEpoch + 1), new EnterEpoch(_model.AcceptedEpoch), new GainVote(),
        new Truncate(Dice.ZxidIn(Log)), new InstallSnapshot(Dice.ZxidNear(Log.Last), Dice.Payload()),
        new Append(new(Log.Start - Dice.Below(2)), Dice.Payload()));

    private void Store(Write write)
    {
        Note(() => $"writes {write}");
        (_model, _disk) = (_model.After(write), _disk.After(write));
        CompareDisks();
    }

    private void TakeSnapshot(Zxid zxid)
    {
        Note(() => $"takes a snapshot of {zxid}");
        Reach(SnapshotIsAhead, zxid.Value > Log.Last);
        (_model, _disk) = (_model.WithSnapshot(zxid.Value), _disk with { History = _disk.History.TrimmedTo(zxid) });
        CompareDisks();
    }

    private void CompareDisks() =>
        Report(Contents.Check(_model.Matches(_disk), () => $"{_disk} instead of {_model.ToDurable()}"));

    private void Search(Zxid zxid)
    {
        var (history, epochEnds) = (_disk.History, Log.EpochEnds);
        Note(() => $"searches for {zxid} in {history}");
        Report(Searches.Same(Log.AllZxids.Contains(zxid.Value), history.Contains(zxid))
            ?? Searches.Same(Log.UpTo(zxid.Value).Entries.Length, history.IndexAfter(zxid))
            ?? Searches.Same(new(Log.Last), history.Last)
            ?? Searches.SameItems(epochEnds, history.EpochEnds()));
        Reach(ManyEpochs, epochEnds.Length > 2);
    }
}
