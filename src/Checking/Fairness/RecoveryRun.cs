namespace Reference.Checking.Fairness;

/// <summary>Checks that a simulated system recovers in time after the random faults have stopped. The time limit is a
/// number of time steps, called rounds. Once the system has missed the limit or violated an invariant, this class
/// carries out no more events.</summary>
/// <param name="start">The simulation at the moment when the random faults stop.</param>
/// <param name="variant">The seed for the order of events and for the speed of each node's timers.</param>
public sealed class RecoveryRun<TWorld>(TWorld start, int variant) where TWorld : class, IWorld<TWorld>
{
    private const int ShortestTimerRounds = 3, TimerSpeeds = 3;

    private readonly List<Func<int, IEnumerable<RunEvent>>> _events = [];
    private Draws _draws = new((ulong)variant);
    private Broken? _timedOut;
    private int _round, _summarized;

    public TWorld World { get; private set; } = start;

    /// <summary>A number that selects one variation of a recovery test. For example, a test can use it to choose which
    /// node to stop.</summary>
    public int Variant => variant;

    /// <summary>The invariant or the progress property that has failed, or null.</summary>
    public Broken? Broken => World.Broken ?? _timedOut;

    /// <summary>Returns whether a node's timers expire in the current time step. Depending on the node, timers expire
    /// every 3, 4 or 5 time steps.</summary>
    /// <remarks>The period of a node's timers never changes. With random periods, a lucky order of timeouts could end a
    /// livelock and so hide a bug.</remarks>
    public bool IsTimerDue(int node) => _round % (ShortestTimerRounds + (node + variant) % TimerSpeeds) == 0;

    /// <summary>Changes the simulation directly, for example to raise a limit or to advance a clock.</summary>
    public void Change(Func<TWorld, TWorld> change)
    {
        if (Broken is null) World = change(World);
    }

    /// <summary>Adds a remark to the diagram of the run. <paramref name="node"/> is the zero-based index of the node
    /// that the remark is about.</summary>
    public void Note(int node, string text)
    {
        if (Broken is null) _events.Add(number => RunEvent.OfTrail([text], node + 1, number));
    }

    /// <summary>Carries out an event. Returns false if the event isn't possible, or if the run has already
    /// failed.</summary>
    public bool Do(Move move)
    {
        var before = World;
        if (Broken is not null || before.After(move) is not { } after) return false;
        World = after;
        _events.Add(number => RunEvent.OfStep(before, move, after, number));
        return true;
    }

    /// <summary>Carries out all events that are possible now and meet a condition, in a random order.</summary>
    public void DoAll(Predicate<Move> condition)
    {
        List<Move> moves = [];
        World.Moves(moves);
        for (moves = moves.FindAll(condition); moves.Count > 0;)
        {
            var at = _draws.Below(moves.Count);
            Do(moves[at]);
            moves.RemoveAt(at);
        }
    }

    /// <summary>Advances the simulation by the given number of time steps, and calls the given action once in each
    /// step.</summary>
    public void Repeat(int rounds, Action round)
    {
        for (var last = _round + rounds; _round < last; _round++) round();
    }

    /// <summary>Runs rounds of the simulation until the given progress property holds. The run fails if the property is
    /// still false after the allowed number of rounds.</summary>
    /// <param name="property">The result to wait for.</param>
    /// <param name="rounds">The greatest number of rounds that is allowed.</param>
    /// <param name="round">Carries out the events of one round.</param>
    /// <param name="describe">Describes the state in which the simulation is stuck.</param>
    public void Await(ProgressProperty<TWorld> property, int rounds, Action round, Func<TWorld, string> describe)
    {
        for (var last = _round + rounds; Broken is null && !property.Holds(World); _round++)
        {
            if (_round < last)
            {
                round();
                continue;
            }
            _timedOut = new(property.Rule, property.Claim, $"after {rounds} rounds without faults, {describe(World)}");
        }
        if (Broken is not null || _events.Count == _summarized) return;
        _events.RemoveRange(_summarized, _events.Count - _summarized);
        Note(0, $"… some steps later, {property.Rule} holds");
        _summarized = _events.Count;
    }

    /// <summary>Returns the events for a diagram of this run. To keep the diagram short, repeated events appear only
    /// once. Each part of the run that ended in a successful recovery is shortened to one line.</summary>
    internal IEnumerable<RunEvent> Describe(int number) =>
        _events.SelectMany(describe => describe(number)).DistinctBy(e => $"{e.From} {e.Node} {e.Text}");
}
