using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

public sealed partial class ZabModel
{
    /// <summary>Visits every state of a <see cref="Failover"/>.</summary>
    internal static Exploration Explore(FailoverWorld start, ulong seed, Bounds bounds) =>
        TimedSearch.Run(new FailoverModel(new(start.Ensemble, seed, check: null), start), Failover.Tick,
            (Liveness.FailoverEnds.Rule, Liveness.FailoverEnds.Claim), bounds);

    /// <summary>Returns a function that takes the given moves and then random ones, until all timers that were set
    /// before the deadline have fired. It is fast, because the runs share the steps that they have in common.</summary>
    internal static Func<Move[], ulong, Finding?> RandomRuns(FailoverWorld start) =>
        new FailoverModel(new(start.Ensemble, 0, check: null), start).Run;

    private readonly record struct TimedState(State Ensemble, FailoverClocks Clocks);

    private sealed class FailoverModel(ZabModel model, FailoverWorld start) : IModel<TimedState>
    {
        private const int All = -1;

        private readonly Failover _rules = start.Rules;
        private readonly Scratch _scratch = new();

        public IReadOnlyList<string> Kinds => Failover.Kinds;

        public IReadOnlyList<string> Goals => FailoverWorld.Goals;

        public IEnumerable<TimedState> Initial => [new(model._initial, start.Clocks)];

        public ulong Fingerprint(in TimedState state) => state.Clocks.Fingerprint(state.Ensemble.Hash
            - (start.LosesRuns ? model.HashOf(model._historySlot, state.Ensemble.Parts[model._historySlot]) : 0));

        public void Expand(in TimedState state, Successors<TimedState> to)
        {
            var (frame, moves) = (new Frame(model, _scratch, state.Ensemble), _scratch.Moves);
            moves.Clear();
            _rules.Moves(ref frame, state.Clocks, moves);
            var movers = model._setup.Reduced ? FirstToMove(state.Clocks, moves) : All;
            foreach (var move in moves)
            {
                if (!Has(movers, move.Owner)) continue;
                try
                {
                    var (next, broken, reached) = After(state, move);
                    to.Add(move, next, broken, reached);
                }
                catch (Exception e) when (Thrown.IsCoreFailure(e))
                {
                    if (model._setup.Checks(Thrown.InvariantId)) to.Add(move, state, Thrown.Of(e));
                }
            }
        }

        public Finding? Run(Move[] first, ulong seed)
        {
            var (state, draws, taken, moves) = (Initial.First(), new Draws(seed), new List<Move>(), _scratch.Moves);
            for (var (ticks, events) = (0, 0); ticks <= _rules.Deadline + Failover.InitLimit;)
            {
                var frame = new Frame(model, _scratch, state.Ensemble);
                moves.Clear();
                _rules.Moves(ref frame, state.Clocks, moves);
                taken.Add(taken.Count < first.Length ? first[taken.Count] : moves[draws.Below(moves.Count)]);
                if (!moves.Contains(taken[^1]))
                    throw new ArgumentException($"{taken[^1]} is impossible", nameof(first));
                (state, var broken, _) = After(state, taken[^1]);
                (ticks, events) = taken[^1].Kind == Failover.Tick ? (ticks + 1, 0) : (ticks, events + 1);
                if (events >= TimedSearch.MaxEventsPerTick)
                    broken ??= new(Liveness.FailoverEnds.Rule, Liveness.FailoverEnds.Claim, TimedSearch.TooManyEvents);
                if (broken is not null) return new("", seed, [.. taken], broken);
            }
            return null;
        }

        private (TimedState Next, Broken? Broken, ulong Reached) After(in TimedState state, Move move)
        {
            if (move.Kind == Failover.Begin && start.Beginnings[move.Owner].Value is var begun)
                return (new(model.Of(begun.Ensemble), begun.Clocks), null, 0);
            var (frame, clocks) = (new Frame(model, _scratch, state.Ensemble), state.Clocks);
            var (late, reached) = FailoverWorld.Take(_rules, ref frame, ref clocks, move);
            return (new(frame.Current, clocks), frame.Broken ?? late, reached);
        }

        private int FirstToMove(FailoverClocks c, List<Move> moves) =>
            c.FaultCount < _rules.Faults.Length || c.IsWriteWanted || moves.Exists(move => move.Kind >= Failover.Tick)
            || _rules.Servers > 3
                ? All
                : ZabModel.FirstToMove(moves, _rules.Servers, (i, j) => Failover.Hears(c, i, j));
    }
}
