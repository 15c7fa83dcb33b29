using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>The followers that have got a response from one leader, and store it before they fetch again. That fetch is
/// their acknowledgement, and can't pass a poll that waits at the leader. So the next request waits for them.</summary>
/// <param name="patienceMs">How long it waits. Otherwise a slow disk would stop the replicas on other disks.</param>
[Rule("REPL-FETCH-8")]
internal sealed class StoringReplicas(HostedPartitions host, int patienceMs)
{
    private const int DelayShare = 10;
    private const long Never = long.MaxValue;

    private readonly HashSet<PartitionId> _awaited = [], _late = [];
    private Round? _round;      // null unless a request waits
    private long _lateSinceMs = Never;

    /// <summary>While a replica is still storing but no request waits for it, how long the leader may hold a poll. The
    /// replica's acknowledgement waits behind that poll, so it is a small share of the time that storing has taken. Any
    /// thread may ask.</summary>
    public int? PollMs => Volatile.Read(ref _lateSinceMs) is not Never and var since
        ? (int)Math.Min((patienceMs + host.Clock.NowMs - since) / DelayShare, patienceMs)
        : null;

    /// <summary>Delivers a response on the event loop, and completes when the next request may leave. The caller then
    /// continues on the loop's thread, which saves a thread switch.</summary>
    public Task RunRoundAsync(Action deliver)
    {
        var round = new Round(this);
        host.Post(Work.Of(() =>
        {
            deliver();
            _round = round;
            if (_awaited.Count == 0) EndRound();
            else host.Timers.StartTimeout(round, patienceMs);
        }));
        return round.Ended.Task;
    }

    public void Add(PartitionId id) => _awaited.Add(id);

    /// <summary>Notes that a replica has made its next request, or won't make one.</summary>
    public void Remove(PartitionId id)
    {
        if (_late.Remove(id)) NoteLate();
        if (_awaited.Remove(id) && _awaited.Count == 0) EndRound();
    }

    /// <summary>Marks a replica as late while its response is being delivered.</summary>
    public void StopWaitingFor(PartitionId id)
    {
        if (_awaited.Remove(id)) _late.Add(id);
    }

    private void EndRound()
    {
        if (_round is not { } round) return;
        // In .NET 11.0, UnionWith of another HashSet can throw if Remove has emptied the target.
        foreach (var id in _awaited) _late.Add(id);
        _awaited.Clear();
        (_round, round.IsCompleted) = (null, true);
        NoteLate();
        host.WhenBatchDone(round.Ended.SetResult);
    }

    private void NoteLate() =>
        Volatile.Write(ref _lateSinceMs, _late.Count == 0 ? Never : Math.Min(_lateSinceMs, host.Clock.NowMs));

    private sealed class Round(StoringReplicas replicas) : IDelayedRequest
    {
        public TaskCompletionSource Ended { get; } = new();

        public bool IsCompleted { get; set; }

        public void Expire() => replicas.EndRound();
    }
}
