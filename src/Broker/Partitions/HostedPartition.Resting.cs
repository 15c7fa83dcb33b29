using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Tracks the fetch sessions whose latest request the replica hasn't got, because they skip this partition as
/// idle, or because it is parked. The replica gets those requests before its log changes.</summary>
public sealed partial class HostedPartition
{
    private List<(FetchSession Session, FetchedPartition Wanted)>? _resting;
    private Queue<Action>? _unheard;

    /// <summary>Passes a follower's request to the replica, or its latest one once the partition is ready.</summary>
    internal void HearFetch(FetchSession session, FetchedPartition wanted) =>
        BeforeWaitingWork((Partition: this, session, wanted), static f => f.Partition.Hear(f.session, f.wanted));

    /// <summary>Passes on the last request that a follower has sent while its session skipped this partition.</summary>
    internal void HearSkippedFetch(FetchReceived fetch) =>
        BeforeWaitingWork((Partition: this, fetch), static f => f.Partition.Take(f.fetch));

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
        HearUnheard();
        while (_resting is [.., var (session, wanted)]) session.Wake(wanted);
    }

    /// <summary>Behind an append that has waited too, a follower that had every record would seem to have lagged for
    /// the whole wait.</summary>
    [Rule("LIMIT-DISK-10")]
    private void BeforeWaitingWork<T>(T fetch, Action<T> hear)
    {
        if (!IsParked) hear(fetch);
        else AddUnheard(fetch, hear);
    }

    private void AddUnheard<T>(T fetch, Action<T> hear)
    {
        (_unheard ??= []).Enqueue(() => hear(fetch));
        WhenReady(HearUnheard);
    }

    private void HearUnheard()
    {
        while (_unheard is { Count: > 0 } && !IsParked) _unheard.Dequeue()();
    }

    private void Hear(FetchSession session, FetchedPartition wanted)
    {
        wanted.IsUnheard = false;
        wanted.Refusal = FetchBy(session.FetchOf(wanted)).Error;
    }
}
