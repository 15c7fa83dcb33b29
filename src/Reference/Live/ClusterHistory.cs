using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>Stores the states of a cluster from the last five minutes, so that a user can see what happened before an
/// incident.</summary>
internal sealed class ClusterHistory
{
    private const int RetentionMs = 5 * 60_000, MeasurementMs = 1000;

    /// <summary>Caps the number of partitions and client sessions in all stored snapshots of the cluster, to save
    /// memory. For example, if the newest snapshot has 1,000 partitions and no sessions, about 50 snapshots are kept.
    /// The oldest snapshots are dropped first.</summary>
    private const int MaxPartitionsAndSessions = 50_000;

    private readonly List<Entry> _entries = [];
    private ClusterReading? _measured;
    private Entry? _selected;

    public long NewestMs => _entries.LastOrDefault()?.Moment.AtMs ?? 0;

    public void Add(ClusterReading reading)
    {
        var moment = reading.ToMoment();
        var load = reading.AtMs - _measured?.AtMs >= MeasurementMs ? reading.LoadSince(_measured!) : null;
        if (load is not null || _measured is null) _measured = reading;
        ClusterEvent[] events = _entries is [.., var last] ? [.. new ClusterEvents(last.Moment, moment).All] : [];

        var maxEntries = MaxPartitionsAndSessions / (1 + moment.Partitions.Length + moment.Sessions.Length);
        _entries.RemoveRange(0, Math.Max(0, _entries.Count - maxEntries));
        _entries.RemoveAll(entry => entry.Moment.AtMs < moment.AtMs - RetentionMs);
        _entries.Add(new(moment, load, events, reading.All.ToDictionary(p => p.View.Name, p => p.Trace)));
    }

    /// <summary>Returns the last snapshot of the cluster taken at or before the time <c>ms</c>. If there is none,
    /// returns the oldest snapshot. Old snapshots are dropped over time, but the one that the user is viewing stays
    /// available.</summary>
    public Entry At(long ms)
    {
        if (ms >= NewestMs) return _entries[^1];
        var oldest = _selected?.Moment.AtMs <= ms ? _selected : _entries[0];
        _selected = _entries.FindLast(entry => entry.Moment.AtMs <= ms) ?? oldest;
        return _selected;
    }

    /// <param name="atMs">The time that the user has selected.</param>
    /// <param name="partition">The chosen partition. If it doesn't exist, the report has the first partition.</param>
    /// <param name="knownMs">The time up to which the web page already has all measurements and events.</param>
    public LiveReport Report(long atMs, string? partition, long knownMs)
    {
        var moment = At(atMs).Moment;
        var newEntries = _entries.FindAll(entry => entry.Moment.AtMs > knownMs);
        return new(moment with { Partitions = [.. moment.Partitions.OrderBy(p => p.Name != partition).Take(1)] },
            [.. moment.Partitions.Select(p => p.Name)], _entries[0].Moment.AtMs, NewestMs,
            [.. newEntries.Select(entry => entry.Load).OfType<LoadPoint>()],
            [.. newEntries.SelectMany(entry => entry.Events)]);
    }

    /// <summary>A snapshot of the cluster at one moment. <c>Traces</c> holds the length of each process's trace file at
    /// that moment, which shows how much of the trace had already been written.</summary>
    public sealed record Entry(ClusterMoment Moment, LoadPoint? Load, ClusterEvent[] Events,
        Dictionary<string, TracePrefix?> Traces);
}
