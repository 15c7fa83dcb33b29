using System.Diagnostics;

namespace Reference.Checking.Searching;

/// <summary>What a search for a run has done and found so far.</summary>
public sealed class Outcome
{
    /// <summary>The events of a run that meets the conditions, or null.</summary>
    public ImmutableArray<Move>? Moves { get; internal set; }

    /// <summary>Whether a random run met the conditions before the explorer found a run.</summary>
    public bool IsRandom { get; internal set; }

    /// <summary>Whether the explorer stopped because it found no new state.</summary>
    public bool IsFixpoint { get; internal set; }

    /// <summary>Whether some runs ended early, because they broke an invariant.</summary>
    public bool HasCutRuns { get; internal set; }

    public long States { get; internal set; }

    public int Depth { get; internal set; }

    /// <summary>The number of random runs.</summary>
    public long Runs { get; internal set; }

    /// <summary>Tells a reader how far the search has looked.</summary>
    public string HowFar => Moves is { } moves ? $"Shortening a run of {Words.Count(moves.Length, "step")}."
        : $"The search has visited {Words.Count(States, "state")}, to a depth of {Words.Count(Depth, "step")}"
            + (Runs == 0 ? "." : $", and has tried {Words.Count(Runs, "random run")}.");
}

/// <summary>Looks for a run that meets some conditions. The explorer finds the shortest runs, but random runs get
/// deeper into a large simulation. So the two take turns on the caller's thread.</summary>
/// <param name="Wanted">The conditions.</param>
/// <param name="Limit">The time after which the search gives up.</param>
/// <param name="Progress">Receives a sentence about the progress, about five times a second.</param>
public sealed record RunFinder(Wanted Wanted, TimeSpan Limit, Action<string> Progress) : IStageVisitor<Outcome>
{
    private const int ReportEveryMs = 200, StatesBeforeRandomRuns = 300, LongestForPairs = 20;

    /// <summary>The explorer stops when the process uses <c>MostBytes</c> of memory, and random runs continue. With
    /// fewer than <c>FewStates</c>, the explorer goes on, because other code must be using the memory.</summary>
    private const int MostBytes = 700 << 20, FewStates = 20_000;

    /// <summary>Whether an exception in a state machine counts as a broken invariant.</summary>
    public bool JudgesExceptions { get; init; } = true;

    /// <summary>Explores a faster model of the same simulation, if there is such a model for the conditions.</summary>
    public Func<Bounds, Exploration>? FasterExplorer { get; init; }

    /// <summary>The part of the time that goes to random runs, from 0 to less than 1.</summary>
    public double RandomShare { get; init; } = 0.5;

    /// <summary>How long the explorer searches alone, before random runs begin.</summary>
    public TimeSpan ExplorerAlone { get; init; }

    /// <summary>Events that happen before the search begins. They aren't part of the result.</summary>
    public ImmutableArray<Move> Beginning { get; init; } = [];

    /// <inheritdoc/>
    public Outcome Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
        new Search<TWorld>(this, SimulatedRuns.Do(make, Beginning).World).Run();

    private sealed class Search<TWorld> where TWorld : class, IWorld<TWorld>
    {
        private readonly Stopwatch _clock = Stopwatch.StartNew(), _inRandomRuns = new();
        private readonly Outcome _outcome = new();
        private readonly RunFinder _finder;
        private readonly Watched<TWorld> _start;
        private long _reportedMs;
        private bool _isMemoryFull;

        public Search(RunFinder finder, TWorld start) =>
            (_finder, _start) = (finder, new(new(start, finder.JudgesExceptions), finder.Wanted, OnStep));

        private bool IsOver => _outcome.Moves is not null || _outcome.IsFixpoint || _clock.Elapsed > _finder.Limit;

        public Outcome Run()
        {
            if (_start.Broken is not null) return new() { Moves = [] };
            Explore();
            while (!IsOver && !_isMemoryFull) TryRandomRun();
            if (_outcome.Moves is { } moves)
                _outcome.Moves = SimulatedRuns.Shorten(() => _start, moves, w => w.Broken is not null, LongestForPairs);
            return _outcome;
        }

        private void Explore()
        {
            var bounds = new Bounds(Workers: 1) { GoesOn = TakeTurns };
            var explored = _finder.FasterExplorer?.Invoke(bounds)
                ?? Explorer.Run(new WorldModel<Watched<TWorld>>(() => _start), bounds);
            (_outcome.States, _outcome.IsFixpoint) = (explored.States, explored.Fixpoint);
            _outcome.Moves ??= explored.Violation?.Moves;
            if (_isMemoryFull) _isMemoryFull = GC.GetTotalMemory(forceFullCollection: true) > MostBytes;
        }

        /// <summary>Gives random runs their share of the time. Returns whether the explorer should continue.</summary>
        private bool TakeTurns(int depth, long states)
        {
            (_outcome.Depth, _outcome.States) = (depth, states);
            Report();
            if (states > StatesBeforeRandomRuns && _clock.Elapsed > _finder.ExplorerAlone)
                while (_inRandomRuns.ElapsedTicks < _clock.ElapsedTicks * _finder.RandomShare && !IsOver)
                    TryRandomRun();
            return !IsOver && !_isMemoryFull;
        }

        private void TryRandomRun()
        {
            _inRandomRuns.Start();
            if (SimulatedRuns.Run("the search", () => _start, (ulong)++_outcome.Runs, runs: 1).Found is { } found)
                (_outcome.Moves, _outcome.IsRandom) = (found.Moves, true);
            _inRandomRuns.Stop();
        }

        private void OnStep(Broken? broken)
        {
            _outcome.HasCutRuns |= broken is not null;
            Report();
        }

        private void Report()
        {
            if (_clock.ElapsedMilliseconds - _reportedMs < ReportEveryMs) return;
            _reportedMs = _clock.ElapsedMilliseconds;
            _isMemoryFull = _outcome.States > FewStates && GC.GetTotalMemory(forceFullCollection: false) > MostBytes;
            _finder.Progress(_outcome.HowFar);
        }
    }
}
