using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Lets a user choose the simulation's next event, even an event that exceeds a configured limit such as the
/// number of faults.</summary>
public sealed partial record ClusterWorld : IPlayable<ClusterWorld>, IComparableWorld<ClusterWorld>
{
    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var plain = new List<Move>();
        PlainMoves(plain);
        // The invariants about records assume that the topic is never deleted and that at most one broker loses data.
        var ofReplicas = _data.Offer()
            .Where(move => _setup.Deletions == 0 && (_diskLosses == 0 || !IsrWorld.IsPowerLoss(move)));
        return plain.Union(ofReplicas).Union(Unlimited().Listed());
    }

    /// <inheritdoc/>
    public ClusterWorld? Play(Move move) => Offer().Contains(move) ? Compared.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Compared.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ClusterWorld before, Move move, int number) =>
        StepComparison.Tell(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => (_broken ?? _data.Breach)?.Verdict;

    internal IComparableWorld<ClusterWorld> Compared => this;

    // The hash omits requests in flight, because the simulation drops a request once its receiver would refuse it.
    ulong IComparableWorld<ClusterWorld>.Outcome =>
        _now.Aggregate(_data.Compared.Outcome ^ _store.Hash, (hash, broker) => Kernel.Fingerprint.Of(broker, hash));

    ClusterWorld IComparableWorld<ClusterWorld>.Corrected() =>
        this with { _setup = _setup.Corrected(), _data = _data.Compared.Corrected() };

    ClusterWorld? IComparableWorld<ClusterWorld>.Force(Move move)
    {
        var data = move.Kind < Serve && !_data.Listed().Contains(move) ? _data.Unlimited(move) : _data;
        if ((Unlimited() with { _broken = null, _data = data.Unbroken() }).After(move) is not { } after) return null;
        return after with
        {
            _data = after._data.Continuing(_data, move),
            _expiries = Math.Min(_expiries, after._expiries),
            _breaks = Math.Min(_breaks, after._breaks),
            _ousts = Math.Min(_ousts, after._ousts),
            _diskLosses = Math.Min(_diskLosses, after._diskLosses),
        };
    }

    /// <summary>Returns a copy of the simulation whose limits allow at least one more fault of each kind. A limit isn't
    /// raised if the protocol can't tolerate another such fault right now.</summary>
    private ClusterWorld Unlimited() => this with
    {
        // A session expiry raises the leader epoch. If the topic were then deleted and created again, the epoch would
        // seem to decrease. So simulations that delete the topic get no extra expiry.
        _expiries = Math.Max(_setup.Deletions == 0 ? 1 : 0, _expiries),
        _breaks = Math.Max(1, _breaks),
        _ousts = Math.Max(1, _ousts),
        _diskLosses = Math.Max(_setup.Partition.MinInSync > 1 && _data.ToleratesLoss ? 1 : 0, _diskLosses),
    };
}
