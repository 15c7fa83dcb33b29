using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies a server's history as a plain list of transactions.</summary>
/// <param name="Start">The zxid of the last transaction that exists only in a snapshot, or 0.</param>
/// <param name="Entries">The transactions after the zxid <c>Start</c>.</param>
internal sealed record LogModel(long Start, ImmutableArray<Entry> Entries)
{
    /// <summary>The zxid at which this log starts, followed by the zxids of all its transactions.</summary>
    public long[] AllZxids => [Start, .. Entries.Select(entry => entry.Zxid.Value)];

    public long Last => Entries is [.., var last] ? last.Zxid.Value : Start;

    /// <summary>The last zxid of each epoch that occurs in this log.</summary>
    public ImmutableArray<Zxid> EpochEnds =>
        [.. AllZxids.GroupBy(Zxids.EpochOf).Select(epoch => new Zxid(epoch.Max()))];

    public LogModel Add(Entry entry) => new(Start, Entries.Add(entry));

    public LogModel UpTo(long zxid) => new(Start, Entries.RemoveAll(entry => entry.Zxid.Value > zxid));

    public LogModel After(long zxid) =>
        new(Math.Max(Start, zxid), Entries.RemoveAll(entry => entry.Zxid.Value <= zxid));

    /// <summary>Returns the last zxid that this log shares with another log, or null if they share none. The parameter
    /// <c>epochEnds</c> lists the last zxid of each epoch in the other log.</summary>
    public long? LastSharedWith(ImmutableArray<Zxid> epochEnds) => AllZxids
        .Where(zxid => epochEnds.Any(end => Zxids.EpochOf(end.Value) == Zxids.EpochOf(zxid) && zxid <= end.Value))
        .Max(zxid => (long?)zxid);

    public History ToHistory() => new(new(Start), [.. Entries]);
}
