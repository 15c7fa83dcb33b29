namespace Reference.Deterministic.Watching.Hosts;

/// <summary>The results and responses that a process still owes. Retries and new epochs hide a lost one from the
/// clients, and faults may delay one for long, so they are judged after the last fault.</summary>
internal sealed class Outstanding
{
    private readonly List<(string What, object Of, long SinceUs)> _entries = [];

    public void Begin(string what, object of) => _entries.Add((what, of, Scheduling.Process.Running.Scheduler.NowUs));

    /// <summary>Ends the newest of its kind, so that a lost result stays old.</summary>
    public void End(string what, object of)
    {
        if (_entries.FindLastIndex(entry => entry.What == what && entry.Of.Equals(of)) is >= 0 and var at)
            _entries.RemoveAt(at);
    }

    public void EndAll(object of) => _entries.RemoveAll(entry => entry.Of.Equals(of));

    /// <summary>Describes something that has been owed since before a time, or returns null.</summary>
    public string? Before(long us) => _entries is [var (what, of, sinceUs), ..] && sinceUs < us
        ? $"the result of {what} for {of}, from {sinceUs / 1000} ms"
        : null;
}
