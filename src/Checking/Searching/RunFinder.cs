using System.Diagnostics;

namespace Reference.Checking.Searching;

/// <summary>The progress and the result of a search for a simulated run that meets given conditions.</summary>
public sealed class Outcome
{
    /// <summary>The events of the run that the search has found, or null if it has found none.</summary>
    public ImmutableArray<Move>? Moves { get; internal set; }

    /// <summary>Whether the result was found by random simulation, and not by exhaustive search.</summary>
    public bool IsRandom { get; internal set; }

    /// <summary>Whether the exhaustive search has visited every reachable state.</summary>
    public bool IsFixpoint { get; internal set; }

    /// <summary>Whether some runs ended early, because they broke an invariant.</summary>
    public bool HasCutRuns { get; internal set; }

    public long States { get; internal set; }

    public int Depth { get; internal set; }

    /// <summary>The number of random runs.</summary>
    public long Runs { get; internal set; }

    /// <summary>A sentence that describes the progress of the search to the user.</summary>
    public string ProgressText => Moves is { } moves
        ? $"Shortening a run of {Words.Count(moves.Length, "step")}."
        : $"The search has visited {Words.Count(States, "state")}, to a depth of {Words.Count(Depth, "step")}"
            + (Runs == 0 ? "." : $", and has tried {Words.Count(Runs, "random run")}.");
}

/// <summary>Searches for a simulated run that meets given conditions, using only the calling thread. It alternates
/// between exhaustive search and random runs. Exhaustive search finds the shortest runs, while random runs reach deeper
/// states.</summary>
/// <param name="Wanted">The conditions that the run must meet.</param>
/// <param name="Limit">The time after which the search gives up.</param>
/// <param name="Progress">Receives a sentence about the progress, about five times a second.</param>
public sealed record RunFinder(Wanted Wanted, TimeSpan Limit, Action<string> Progress) : IStageVisitor<Outcome>
{
    private const int ReportEveryMs = 200, StatesBeforeRandomRuns = 300, LongestForPairs = 20;

    /// <summary>An exhaustive search stops when the process uses more than <c>MaxBytes</c> of memory. The limit applies
    /// only after the search has visited <c>FewStates</c> states.</summary>
    private const int MaxBytes = 700 << 20, FewStates = 20_000;

    /// <summary>Whether an exception in a state machine counts as a broken invariant.</summary>
    public bool ReportsExceptions { get; init; } = true;

    /// <summary>An optional function that replaces the default exhaustive search with a faster one.</summary>
    public Func<Bounds, Exploration>? FasterExplorer { get; init; }

    /// <summary>The fraction of the search time that is spent on random runs. It must be less than 1.</summary>
    public double RandomShare { get; init; } = 0.5;

    /// <summary>How long the exhaustive search runs alone before random runs are tried as well.</summary>
    public TimeSpan ExplorerAlone { get; init; }

    /// <summary>Events that bring the simulation into the state from which this class starts searching. These events
    /// aren't included in the search result.</summary>
    public ImmutableArray<Move> Beginning { get; init; } = [];

    /// <inheritdoc/>
    public Outcome Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
        new Search<TWorld>(this, SimulatedRuns.Replay(make, Beginning).World).Run();

    private sealed class Search<TWorld> where TWorld : class, IWorld<TWorld>
    {
        private readonly Stopwatch _clock = Stopwatch.StartNew(), _inRandomRuns = new();
        private readonly Outcome _outcome = new();
        private readonly RunFinder _finder;
        private readonly Watched<TWorld> _start;
        private long _reportedMs;
        private bool _isMemoryFull;

        public Search(RunFinder finder, TWorld start) =>
            (_finder, _start) = (finder, new(new(start, finder.ReportsExceptions), finder.Wanted, OnStep));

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
            if (_isMemoryFull) _isMemoryFull = GC.GetTotalMemory(forceFullCollection: true) > MaxBytes;
        }

        /// <summary>Pauses the exhaustive search to try random runs. <c>RandomShare</c> sets the fraction of the total
        /// time that is spent on random runs. Returns whether the exhaustive search should continue.</summary>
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
            _isMemoryFull = _outcome.States > FewStates && GC.GetTotalMemory(forceFullCollection: false) > MaxBytes;
            _finder.Progress(_outcome.ProgressText);
        }
    }
}
