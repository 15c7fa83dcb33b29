using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Lets a reader choose the events of the simulation, also beyond its limits.</summary>
public sealed partial record ClusterWorld : IPlayable<ClusterWorld>, IComparableWorld<ClusterWorld>
{
    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var plain = new List<Move>();
        PlainMoves(plain);
        // The invariants about records don't allow for a deleted topic, or for two brokers that lose data.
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

    // Requests in flight are left out, because the simulation drops them as soon as their receiver would refuse them.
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

    /// <summary>Allows one more of each fault that the protocol tolerates now.</summary>
    private ClusterWorld Unlimited() => this with
    {
        // An expiry raises the leader epoch. For a topic that is created again, the epoch would then seem to go back.
        _expiries = Math.Max(_setup.Deletions == 0 ? 1 : 0, _expiries),
        _breaks = Math.Max(1, _breaks),
        _ousts = Math.Max(1, _ousts),
        _diskLosses = Math.Max(_setup.Partition.MinInSync > 1 && _data.ToleratesLoss ? 1 : 0, _diskLosses),
    };
}
