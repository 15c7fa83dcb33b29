namespace Reference.Broker.Partitions;

/// <summary>Tracks the fetch sessions that skip this partition as idle, so that a change can wake them.</summary>
public sealed partial class HostedPartition
{
    private List<(FetchSession Session, FetchedPartition Wanted)>? _resting;

    internal void AddResting(FetchSession session, FetchedPartition wanted) =>
        (_resting ??= new(2)).Add((session, wanted));

    internal void RemoveResting(FetchedPartition wanted)
    {
        var at = _resting!.Count - 1;
        while (_resting[at].Wanted != wanted) at--;
        _resting.RemoveAt(at);
    }

    internal void WakeSessions()
    {
        while (_resting is [.., var (session, wanted)]) session.Wake(wanted);
    }
}
