using System.Diagnostics;
using System.Numerics;
using Reference.Checking.Purity;

namespace Reference.Checking;

/// <summary>Visits every state that your protocol can reach, and evaluates your invariants in each state. If an
/// invariant is broken, the explorer returns a shortest run that breaks it.</summary>
/// <remarks>The search is breadth first. A level consists of all states at the same depth, and all workers finish a
/// level before the next one begins. Only the current level and the next one hold whole states. Of an older state, the
/// explorer keeps a fingerprint (8 bytes) and how it was reached (6 bytes). Source: Stern and Dill, "Improved
/// probabilistic verification by hash compaction" (1995).</remarks>
public static partial class Explorer
{
    private const int ChunkSize = 512;

    /// <summary>Visits every state of a model, and evaluates all invariants. The explorer stops early if it finds a
    /// broken invariant or reaches a limit.</summary>
    /// <exception cref="InvalidOperationException">The model changes a state in place, isn't deterministic, or leaves
    /// something that matters out of its fingerprint.</exception>
    public static Exploration Run<TState>(IModel<TState> model, Bounds? bounds = null) =>
        AuditedModel<TState>.IsNeededBy(model.GetType())
            ? new Search<AuditedModel<TState>.Hashed>(new AuditedModel<TState>(model), bounds ?? new()).Run()
            : new Search<TState>(model, bounds ?? new()).Run();

    private struct Item<TState>
    {
        public TState State;
        public uint Number;
    }

    private sealed partial class Search<TState>
    {
        private readonly IModel<TState> _model;
        private readonly Bounds _bounds;
        private readonly StateSet _seen = new(18);
        private readonly Origins _origins = new();
        private readonly Worker[] _workers;
        private readonly Stopwatch _clock = Stopwatch.StartNew();
        private readonly ulong _mask;
        private List<Item<TState>[]> _level = [];
        private readonly System.Collections.Concurrent.ConcurrentBag<Item<TState>[]> _free = [];
        private readonly List<ulong> _levelSums = [];
        private int _next;
        private long _states, _peak;
        private int _depth;
        private volatile string? _stop;
        private (ulong Fingerprint, uint Number, Broken Broken)? _found;

        public Search(IModel<TState> model, Bounds bounds)
        {
            if (bounds is { GoesOn: not null, Checkpoint: not null })
                throw new RefusalException("a search with GoesOn can't be continued. Leave out --checkpoint.");
            (_model, _bounds) = (model, bounds);
            _mask = bounds.FingerprintBits >= 64 ? ulong.MaxValue : (1ul << bounds.FingerprintBits) - 1;
            var workers = bounds.Workers > 0 ? bounds.Workers : Environment.ProcessorCount;
            _workers = [.. Enumerable.Range(0, workers).Select(_ => new Worker(this))];
        }

        public Exploration Run()
        {
            if (OperatingSystem.IsBrowser() || _bounds.Checkpoint?.Load(Load) is not true) Begin();
            while ((_level.Count > 0 || _workers[0].HasFound) && _found is null && _stop is null)
            {
                if (_depth >= _bounds.MaxDepth) { _stop = $"bound reached at depth {_depth}, the maximum"; break; }
                while (_next < _level.Count && _stop is null)
                {
                    if (_workers.Length == 1 || _level.Count == 1) _workers[0].Work();
                    else WorkInParallel();
                    if (IsFull) _seen.Grow();
                }
                if (_stop is not null) break;
                _depth++;
                _levelSums.Add(EndLevel());
            }
            if (!OperatingSystem.IsBrowser() && _found is null && _stop is not null) _bounds.Checkpoint?.Save(Save);
            var hash = new Fingerprint(0);
            foreach (var sum in _levelSums) hash.Add(sum);
            return BuildResult(hash.Value);
        }

        private void Begin()
        {
            var index = 0;
            foreach (var state in _model.Initial) _workers[0].AddInitial(state, index++);
            _levelSums.Add(EndLevel());
        }

        private void WorkInParallel()
        {
            try
            {
                Parallel.ForEach(_workers, new() { MaxDegreeOfParallelism = _workers.Length }, w => w.Work());
            }
            catch (AggregateException all) when (all.InnerException is RefusalException refusal)
            {
                throw refusal;
            }
        }

        private bool IsFull => Volatile.Read(ref _states) > _seen.Capacity / 2;

        private ulong EndLevel()
        {
            foreach (var chunk in _level)
            {
                if (System.Runtime.CompilerServices.RuntimeHelpers.IsReferenceOrContainsReferences<TState>())
                    Array.Clear(chunk);
                _free.Add(chunk);
            }
            _level = [];
            _next = 0;
            ulong sum = 0;
            long frontier = 0;
            foreach (var worker in _workers) sum += worker.HandOver(_level, ref frontier);
            _peak = Math.Max(_peak, frontier);
            ReportProgress(frontier);
            return sum;
        }

        private void ReportProgress(long frontier) => _bounds.Watch?.Invoke(
            new(_depth, _states, _workers.Sum(w => w.Transitions), frontier, _clock.Elapsed.TotalSeconds));

        private void CheckBounds()
        {
            if (Volatile.Read(ref _states) >= _bounds.MaxStates)
                _stop = $"bound reached at depth {_depth}: {_bounds.MaxStates:N0} states";
            else if (GC.GetTotalMemory(false) > _bounds.MaxBytes)
                _stop = $"bound reached at depth {_depth}: {_bounds.MaxBytes >> 20:N0} MiB of memory";
        }

        private void RecordFailure(ulong fingerprint, uint number, Broken broken)
        {
            lock (_workers)
                if (_found is null || fingerprint < _found.Value.Fingerprint) _found = (fingerprint, number, broken);
        }

        private Exploration BuildResult(ulong chain)
        {
            var seconds = _clock.Elapsed.TotalSeconds;
            var bits = Math.Min(64, _bounds.FingerprintBits);
            var violation = _found is { } found ? RebuildRun(found.Number, found.Broken) : null;
            var isFixpoint = violation is null && _stop is null;
            var stopped = violation is null ? _stop : null;
            var collisionOdds = Math.Min(1, (double)_states * _states / Math.Pow(2, bits + 1));
            return new(_states, _workers.Sum(w => w.Transitions), _depth, isFixpoint, stopped, seconds,
                Sums(_model.Kinds, w => w.Moves),
                Sums(_model.Goals, w => w.Reached),
                Sums(_model.Limits, w => w.Limits),
                collisionOdds, chain, _peak, violation);
        }

        private ImmutableSortedDictionary<string, long> Sums(IReadOnlyList<string> names,
            Func<Worker, long[]> counts) =>
            names.Select((name, i) => KeyValuePair.Create(name, _workers.Sum(w => counts(w)[i])))
                .ToImmutableSortedDictionary(StringComparer.Ordinal);

        /// <summary>Reconstructs the run that led to an invariant violation, by replaying the recorded steps from the
        /// initial state.</summary>
        private Violation RebuildRun(uint number, Broken broken)
        {
            var steps = new Stack<int>();
            for (; _origins.Of(number) is (var parent and not Origins.None, var step); number = parent)
                steps.Push(step);
            var initial = _origins.Of(number).Step;
            var state = _model.Initial.ElementAt(initial);
            var moves = ImmutableArray.CreateBuilder<Move>();
            var finder = new StepFinder<TState>(_model);
            foreach (var step in steps)
            {
                state = finder.SuccessorsOf(state)[step];
                moves.AddRange(finder.Ways[step]);
            }
            return new(initial, moves.ToImmutable(), broken) { Kinds = _model.Kinds };
        }

        /// <summary>One thread of the explorer. Each thread takes states from a common list, and finds all possible
        /// next states.</summary>
        private sealed class Worker(Search<TState> search) : Expansion<TState>(search._model)
        {
            public readonly long[] Moves = new long[search._model.Kinds.Count];
            public readonly long[] Reached = new long[search._model.Goals.Count];
            public readonly long[] Limits = new long[search._model.Limits.Count];
            public long Transitions;
            private readonly List<Item<TState>[]> _full = [];
            private Item<TState>[] _open = [];
            private int _filled;
            private ulong _sum;
            private long _found, _unpublished;
            private uint _parent = Origins.None;
            private int _step;
            private uint _block, _blockEnd;

            public long[][] Counters => [Moves, Reached, Limits];

            public bool HasFound => _found > 0;

            public void AddInitial(TState state, int index)
            {
                _step = index;
                if (TryAdd(state, search._model.Fingerprint(state) & search._mask, out var number)
                    && search._model.Judge(state) is { } broken)
                    search.RecordFailure(0, number, broken);
                PublishCount();
            }

            public void Work()
            {
                while (!search.IsFull && search._stop is null)
                {
                    var at = Interlocked.Increment(ref search._next) - 1;
                    if (at >= search._level.Count) return;
                    var chunk = search._level[at];
                    for (var i = 0; i < chunk.Length; i++)
                    {
                        if (chunk[i].Number == Origins.None || IsInterrupted()) break;
                        (_parent, _step) = (chunk[i].Number, 0);
                        ExpandAll(chunk[i].State);
                    }
                    PublishCount();
                    if (search._bounds.Checkpoint is { IsStopWanted: true })
                        search._stop = $"interrupted at depth {search._depth}";
                    if ((at & 63) != 0) continue;
                    search.CheckBounds();
                    search.ReportProgress((long)(search._level.Count - at) * ChunkSize);
                }
            }

            public override void Add(Move move, in TState next, Broken? broken = null, ulong reached = 0)
            {
                if (broken is null && IsFoundElsewhere(move, next)) return;
                CountMove(move, reached);
                var fingerprint = search._model.Fingerprint(next) & search._mask;
                if (broken is not null)
                {
                    // A step can break an invariant even if it leads to a known state.
                    search.RecordFailure(fingerprint, NewNumber(), broken);
                }
                else if (TryAdd(next, fingerprint, out var number) && search._model.Judge(next) is { } wrong)
                    search.RecordFailure(fingerprint, number, wrong);
                _step++;
            }

            public override void Limited(int limit) => Limits[limit]++;

            protected override void CountMove(Move move, ulong reached)
            {
                Transitions++;
                Moves[move.Kind]++;
                for (; reached != 0; reached &= reached - 1) Reached[BitOperations.TrailingZeroCount(reached)]++;
            }

            public ulong HandOver(List<Item<TState>[]> level, ref long frontier)
            {
                if (_filled > 0 && _filled < _open.Length) _open[_filled].Number = Origins.None;
                if (_filled > 0) _full.Add(_open);
                level.AddRange(_full);
                _full.Clear();
                (_open, _filled) = ([], 0);
                frontier += _found;
                _found = 0;
                var sum = _sum;
                _sum = 0;
                return sum;
            }

            private bool IsInterrupted()
            {
                if (search._bounds.GoesOn is not { } goesOn) return false;
                if (search._found is null && goesOn(search._depth, search._states + _unpublished)) return false;
                search._stop = $"interrupted at depth {search._depth}";
                return true;
            }

            private bool TryAdd(in TState state, ulong fingerprint, out uint number)
            {
                number = Origins.None;
                if (!search._seen.Add(fingerprint)) return false;
                Enqueue(state, fingerprint, number = NewNumber());
                _unpublished++;
                return true;
            }

            public void Enqueue(in TState state, ulong fingerprint, uint number)
            {
                if (_filled == _open.Length)
                {
                    if (_open.Length > 0) _full.Add(_open);
                    _open = search._free.TryTake(out var free) ? free : new Item<TState>[ChunkSize];
                    _filled = 0;
                }
                _open[_filled++] = new() { State = state, Number = number };
                _sum += fingerprint;
                _found++;
            }

            private uint NewNumber()
            {
                if (_block == _blockEnd) (_block, _blockEnd) = search._origins.NewBlock();
                search._origins.Set(_block, _parent, _step);
                return _block++;
            }

            private void PublishCount()
            {
                Interlocked.Add(ref search._states, _unpublished);
                _unpublished = 0;
            }
        }
    }

    /// <summary>Finds all states that can follow a given state.</summary>
    private abstract class Expansion<TState>(IModel<TState> model) : Successors<TState>
    {
        private const int Origin = -1;
        private readonly List<(TState State, int From, Move By)> _passing = [];
        private readonly HashSet<ulong> _passingHashes = [];
        private TState _origin = default!;
        private int _from;

        public void ExpandAll(in TState state)
        {
            _from = Origin;
            model.Expand(state, this);
            if (_passing.Count == 0) return;
            _origin = state;
            for (_from = 0; _from < _passing.Count; _from++) model.Expand(_passing[_from].State, this);
            _passing.Clear();
            _passingHashes.Clear();
        }

        public override void Pass(Move move, in TState next, ulong reached = 0)
        {
            CountMove(move, reached);
            if (!_passingHashes.Add(model.Fingerprint(next))) return;
            if (model.Judge(next) is { } wrong) Add(move, next, wrong);
            else _passing.Add((next, _from, move));
        }

        protected abstract void CountMove(Move move, ulong reached);

        protected IEnumerable<Move> PassedMoves()
        {
            var way = new Stack<Move>();
            for (var at = _from; at != Origin; at = _passing[at].From) way.Push(_passing[at].By);
            return way;
        }

        /// <summary>If two events A and B lead to the same state in either order, the search needs to try only one
        /// order. Returns true if the search can skip the order "A, then B", where B is <c>move</c>. The search doesn't
        /// store every state that it visits. It skips "A, then B" only if the state after A isn't stored, but the state
        /// after B alone is stored. This ensures that the search does try "B, then A".</summary>
        protected bool IsFoundElsewhere(Move move, in TState next)
        {
            if (_from == Origin) return false;
            var (_, from, by) = _passing[_from];
            var before = from == Origin ? _origin : _passing[from].State;
            return model.TryTake(before, move, this, out var other) && !model.IsPassing(other)
                && model.TryTake(other, by, this, out var then) && model.Fingerprint(then) == model.Fingerprint(next);
        }
    }

    private sealed class StepFinder<TState>(IModel<TState> model) : Expansion<TState>(model)
    {
        private List<TState> _successors = [];

        /// <summary>The moves that lead to each of the latest successors.</summary>
        public List<Move[]> Ways { get; } = [];

        public List<TState> SuccessorsOf(in TState state)
        {
            _successors = [];
            Ways.Clear();
            ExpandAll(state);
            return _successors;
        }

        public override void Add(Move move, in TState next, Broken? broken = null, ulong reached = 0)
        {
            if (broken is null && IsFoundElsewhere(move, next)) return;
            _successors.Add(next);
            Ways.Add([.. PassedMoves(), move]);
        }

        protected override void CountMove(Move move, ulong reached)
        {
        }

        public override void Limited(int limit)
        {
        }
    }
}
