using Microsoft.Coyote.Runtime;
using Microsoft.Coyote.Specifications;

namespace Reference.Checking.Tools.Coyote;

/// <summary>One run of a simulation, in which Microsoft Coyote makes all random choices.</summary>
/// <param name="start">The first state of the simulation.</param>
/// <param name="runtime">Makes the random choices.</param>
/// <param name="canary">Whether to check an invariant that is false on purpose, which Coyote must report.</param>
internal sealed class ControlledRun<TWorld>(TWorld start, ICoyoteRuntime runtime, bool canary)
    where TWorld : class, IWorld<TWorld>
{
    /// <summary>The number of different event mixes. Each simulated run picks one mix, which determines how often each
    /// kind of event happens.</summary>
    private const int Swarms = 1024;

    private readonly int[] _weights = WeightsOf(runtime.RandomInteger(Swarms));
    private readonly List<Move> _possible = [], _done = [];

    public TWorld World { get; private set; } = start;

    /// <summary>Carries out at most one event of the simulation, chosen at random. The caller can limit the choice to
    /// the events of one node, <c>owner</c>. Returns false if the run is over, because no node has a possible
    /// event.</summary>
    public bool Step(int? owner)
    {
        _possible.Clear();
        World.Moves(_possible);
        if (_possible.Count == 0) return false;
        if (owner is not null) _possible.RemoveAll(move => move.Owner != owner);
        if (_possible.Count > 0) Take(Pick());
        return true;
    }

    private Move Pick() => SimulatedRuns.TotalWeight(_possible, _weights) is > 0 and var total
        ? SimulatedRuns.MoveAt(_possible, _weights, runtime.RandomInteger(total))
        : _possible[runtime.RandomInteger(_possible.Count)];

    private void Take(Move move)
    {
        _done.Add(move);
        World = World.After(move)!;
        if (World.Broken is { } broken)
            Specification.Assert(false, "{0}", new Violation(0, [.. _done], broken) { Kinds = TWorld.Kinds });
        if (canary) Specification.Assert(World.Reached == 0, "CANARY: no goal is ever reached");
    }

    private static int[] WeightsOf(int swarm)
    {
        var weights = new int[TWorld.Kinds.Count];
        var draws = new Draws((ulong)swarm);
        SimulatedRuns.DrawWeights<TWorld>(ref draws, weights);
        return weights;
    }
}
