using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Lets a user choose the simulation's next event. The user may exceed the configured limits, such as the
/// maximum number of faults.</summary>
public sealed partial record ProducerWorld : IPlayable<ProducerWorld>, IComparableWorld<ProducerWorld>
{
    /// <inheritdoc/>
    public IEnumerable<Move> Offer() => WithRaisedLimits(Send).ListMoves();

    /// <inheritdoc/>
    public ProducerWorld? Play(Move move) => Offer().Contains(move) ? Comparable.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Comparable.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ProducerWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<ProducerWorld> Comparable => this;

    ulong IComparableWorld<ProducerWorld>.StateHash => Fingerprint(0);

    ProducerWorld IComparableWorld<ProducerWorld>.WithoutBugs() =>
        this with { _setup = _setup with { Rules = ProducerRules.Standard } };

    ProducerWorld? IComparableWorld<ProducerWorld>.Force(Move move) =>
        WithRaisedLimits(move.Kind).After(move) is not { } after ? null : after with
        {
            _breaks = Math.Min(_breaks, after._breaks),
            _refusals = Math.Min(_refusals, after._refusals),
            _failovers = Math.Min(_failovers, after._failovers),
            _restarts = Math.Min(_restarts, after._restarts),
        };

    /// <summary>Returns a copy of the simulation that allows at least one more fault of each type. A simulated run also
    /// limits how many records the producer can send. If <c>kind</c> is <c>Send</c>, the copy allows at least one more
    /// record too.</summary>
    private ProducerWorld WithRaisedLimits(int kind) => this with
    {
        _setup = kind == Send ? _setup with { Records = Math.Max(_setup.Records, _next + 1) } : _setup,
        _breaks = Math.Max(1, _breaks),
        _refusals = Math.Max(1, _refusals),
        _failovers = Math.Max(1, _failovers),
        _restarts = Math.Max(1, _restarts),
    };
}
