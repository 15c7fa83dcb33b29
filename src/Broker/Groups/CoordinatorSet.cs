namespace Reference.Broker.Groups;

internal interface IHostedCoordinator
{
    int Epoch { get; }

    void ChangeTerm(int epoch, bool leads);
}

/// <summary>The coordinators for the partitions of one internal topic, and the requests that wait for them.</summary>
internal sealed class CoordinatorSet<TCoordinator, TAnswer> where TCoordinator : IHostedCoordinator
{
    private readonly CoordinatorLoop _loop;
    private readonly Func<int, TCoordinator> _create;
    private readonly Dictionary<long, TaskCompletionSource<TAnswer>> _pending = [];
    private long _token;

    public CoordinatorSet(CoordinatorLoop loop, string topic, Func<int, TCoordinator> create)
    {
        (_loop, _create) = (loop, create);
        loop.LeadershipChanged += (id, term, leads) =>
        {
            if (id.Topic == topic) loop.Post(() => ChangeTerm(id.Partition, term.Value, leads));
        };
        loop.Closed += () =>
        {
            foreach (var asked in _pending.Values) asked.SetCanceled();
        };
    }

    public Dictionary<int, TCoordinator> All { get; } = [];

    public TCoordinator At(int partition) =>
        All.TryGetValue(partition, out var known) ? known : All[partition] = _create(partition);

    /// <summary>Lets a coordinator take a request with a new token. Any thread can call this method.</summary>
    public Task<TAnswer> Ask(int partition, Action<TCoordinator, long> take)
    {
        var answered = new TaskCompletionSource<TAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_loop.Post(() => take(At(partition), Expect(answered)))) answered.SetCanceled();
        return answered.Task;
    }

    /// <summary>Returns the token that the answer must carry.</summary>
    public long Expect(TaskCompletionSource<TAnswer> answered)
    {
        _pending[++_token] = answered;
        return _token;
    }

    public void Answer(long token, TAnswer answer)
    {
        if (_pending.Remove(token, out var asked)) asked.SetResult(answer);
    }

    private void ChangeTerm(int partition, int epoch, bool leads)
    {
        // The epochs begin again if the topic was deleted, and the old coordinator would ignore them.
        if (leads && All.GetValueOrDefault(partition)?.Epoch >= epoch) All.Remove(partition);
        At(partition).ChangeTerm(epoch, leads);
    }
}
