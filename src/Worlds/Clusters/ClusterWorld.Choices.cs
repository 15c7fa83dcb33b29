using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>This part of the cluster simulation supports interactive use: a user picks each event by hand. The user may
/// inject more faults than an automatic run would.</summary>
public sealed partial record ClusterWorld : IPlayable<ClusterWorld>, IComparableWorld<ClusterWorld>
{
    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var plain = new List<Move>();
        AddRoutineMoves(plain);
        // The invariants about records assume that the topic is never deleted and that at most one broker loses data.
        var ofReplicas = Replicas.Offer()
            .Where(move => _setup.Deletions == 0 && (_diskLosses == 0 || !IsrWorld.IsPowerLoss(move)));
        return plain.Union(ofReplicas).Union(WithRaisedLimits().ListMoves());
    }

    /// <inheritdoc/>
    public ClusterWorld? Play(Move move) => Offer().Contains(move) ? Comparable.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Comparable.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ClusterWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => (_broken ?? Replicas.Breach)?.Verdict;

    internal IComparableWorld<ClusterWorld> Comparable => this;

    // The hash omits requests in flight, because the simulation drops a request once its receiver would refuse it.
    ulong IComparableWorld<ClusterWorld>.StateHash => _now.Aggregate(Replicas.Comparable.StateHash ^ _store.Hash,
        (hash, broker) => Kernel.Fingerprint.Of(broker, hash));

    ClusterWorld IComparableWorld<ClusterWorld>.WithoutBugs() =>
        this with { _setup = _setup.WithoutBugs(), _replicas = new(Replicas.Comparable.WithoutBugs()) };

    ClusterWorld? IComparableWorld<ClusterWorld>.Force(Move move)
    {
        var replicas = move.Kind < Serve && !Replicas.ListMoves().Contains(move)
            ? Replicas.WithRaisedLimits(move)
            : Replicas;
        var world = WithRaisedLimits() with { _broken = null, _replicas = new(replicas.WithoutBreach()) };
        if (world.After(move) is not { } after) return null;
        return after with
        {
            _replicas = new(after.Replicas.RestoreLimits(Replicas)),
            _expiries = Math.Min(_expiries, after._expiries),
            _breaks = Math.Min(_breaks, after._breaks),
            _removals = Math.Min(_removals, after._removals),
            _diskLosses = Math.Min(_diskLosses, after._diskLosses),
        };
    }

    /// <summary>Returns a copy of the simulation with raised limits on faults. For example, the copy lets a connection
    /// break even if the run has already reached its maximum number of broken connections.</summary>
    private ClusterWorld WithRaisedLimits() => this with
    {
        // A session expiry raises the leader epoch. If the topic were then deleted and created again, the epoch would
        // seem to decrease. So simulations that delete the topic get no extra expiry.
        _expiries = Math.Max(_setup.Deletions == 0 ? 1 : 0, _expiries),
        _breaks = Math.Max(1, _breaks),
        _removals = Math.Max(1, _removals),
        _diskLosses = Math.Max(_setup.Partition.MinInSync > 1 && Replicas.ToleratesLoss ? 1 : 0, _diskLosses),
    };
}
