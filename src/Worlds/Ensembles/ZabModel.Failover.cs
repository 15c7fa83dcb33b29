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

    private readonly record struct TimedState(State Ensemble, FailoverClocks Clocks);

    private sealed class FailoverModel(ZabModel model, FailoverWorld start) : IModel<TimedState>
    {
        private const int All = (1 << Failover.Servers) - 1;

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
                var (next, clocks) = (frame, state.Clocks);
                try
                {
                    var (late, reached) = FailoverWorld.Take(_rules, ref next, ref clocks, move);
                    to.Add(move, new(next.Current, clocks), next.Broken ?? late, reached);
                }
                catch (Exception e) when (Thrown.IsCoreFailure(e))
                {
                    if (model._setup.Checks(Thrown.InvariantId)) to.Add(move, state, Thrown.Of(e));
                }
            }
        }

        private int FirstToMove(FailoverClocks c, List<Move> moves) =>
            c.FaultCount < _rules.Faults.Length || c.IsWriteWanted || moves.Exists(move => move.Kind >= Failover.Tick)
                ? All
                : ZabModel.FirstToMove(moves, Failover.Servers, (i, j) => Failover.Reach(c, i, j));
    }
}
