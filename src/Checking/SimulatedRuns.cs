using System.Diagnostics;

namespace Reference.Checking;

/// <summary>The result of simulated runs.</summary>
/// <remarks><c>Reached</c> counts the runs that reached each situation of <see cref="IWorld{TSelf}.Goals"/>.
/// <c>Chain</c> is a hash of all states in their order, or 0 if the caller didn't ask for the hash.</remarks>
public sealed record SimulationResult(long Runs, long Steps, double Seconds,
    ImmutableSortedDictionary<string, long> Reached, ulong Chain, Finding? Found)
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"{Runs:N0} runs, {Steps:N0} steps in {Seconds:F1} s ({Steps / Math.Max(Seconds, 1e-9):N0}/s); reached "
        + $"{string.Join(", ", Reached.Select(r => $"{r.Key} {r.Value:N0}"))}; "
        + (Found is null ? "no bug found"
            : $"{Found.Broken}, after {Words.Count(Found.Moves.Length, "move")} of the run with seed {Found.Seed}");
}

/// <summary>Checks your state machines with random runs. After each event of a simulated run, all invariants are
/// evaluated.</summary>
/// <remarks>Each run draws its own weights for the kinds of events (swarm testing: Groce et al., ISSTA 2012). So some
/// runs have many faults, some have none, and some delay one kind of event for a long time. In our worlds
/// with a progress property, a run then goes on without new faults, until its longest deadline has passed.</remarks>
public static class SimulatedRuns
{
    /// <summary>Simulates random runs until an invariant is broken, or until the given number of runs or the given time
    /// is used up. An exception in a state machine counts as a broken invariant.</summary>
    public static SimulationResult Run<TWorld>(string name, Func<TWorld> make, ulong seed, long runs = long.MaxValue,
        TimeSpan? budget = null, int stepsPerRun = 250, bool chain = false)
        where TWorld : class, IWorld<TWorld> => RunFrom(0, name, make, seed, runs, budget, stepsPerRun, chain);

    /// <summary>Like <see cref="Run"/>, but leaves out the runs before number <paramref name="first"/>.</summary>
    internal static SimulationResult RunFrom<TWorld>(long first, string name, Func<TWorld> make, ulong seed, long runs,
        TimeSpan? budget, int stepsPerRun, bool chain)
        where TWorld : class, IWorld<TWorld>
    {
        var clock = Stopwatch.StartNew();
        var limit = budget ?? TimeSpan.MaxValue;
        var reached = new long[TWorld.Goals.Count];
        var moves = new List<Move>();
        var path = new List<Move>(stepsPerRun);
        var weights = new int[TWorld.Kinds.Count];
        long run = 0, steps = 0;
        var hash = new Fingerprint(seed);
        Finding? found = null;

        for (; run < runs && found is null && clock.Elapsed < limit; run++)
        {
            var runSeed = RunSeed(seed, first + run);
            var draws = new Draws(runSeed);
            DrawWeights<TWorld>(ref draws, weights);
            var world = make();
            path.Clear();
            var (end, ticks) = ((QuietEnd?)null, 0);
            for (var step = 0; step - stepsPerRun < QuietEnd.MaxSteps; step++)
            {
                if (step == stepsPerRun) end = (world as IEndsQuietly)?.QuietEnd;
                if (step >= stepsPerRun && !(ticks < end?.Ticks)) break;
                moves.Clear();
                world.Moves(moves);
                if (end is not null) KeepQuiet(moves, end, TWorld.Kinds);
                if (moves.Count == 0) break;
                var move = end is null ? Pick(ref draws, moves, weights) : moves[draws.Below(moves.Count)];
                if (move.Kind == end?.Tick) ticks++;
                path.Add(move);
                world = Take(world, move, out var thrown) ?? throw new InvalidOperationException(
                    $"{name}: the world offered {move.Name(TWorld.Kinds)}, and then refused it");
                steps++;
                if (chain) hash.Add(world.Fingerprint(0));
                if ((thrown is null ? world.Broken : Thrown.Of(thrown)) is not { } broken) continue;
                found = new(name, runSeed, [.. path], broken) { Kinds = TWorld.Kinds, Exception = thrown };
                break;
            }
            for (var goal = 0; goal < reached.Length; goal++)
                if ((world.Reached >> goal & 1) != 0) reached[goal]++;
        }
        var seconds = clock.Elapsed.TotalSeconds;
        var runsByGoal = TWorld.Goals.Select((g, i) => (Goal: g, Runs: reached[i]))
            .ToImmutableSortedDictionary(p => p.Goal, p => p.Runs, StringComparer.Ordinal);
        return new(run, steps, seconds, runsByGoal, chain ? hash.Value : 0, found);
    }

    /// <summary>Creates the simulation, and repeats the events of an earlier run. Events that can't happen are skipped.
    /// The run ends at the first broken invariant.</summary>
    public static (TWorld World, ImmutableArray<Move> Done) Replay<TWorld>(Func<TWorld> make, IEnumerable<Move> moves,
        Action<Move, TWorld>? onStep = null) where TWorld : class, IWorld<TWorld>
    {
        var world = make();
        var done = ImmutableArray.CreateBuilder<Move>();
        foreach (var move in moves)
        {
            if (world.After(move) is not { } after) continue;
            world = after;
            done.Add(move);
            onStep?.Invoke(move, world);
            if (world.Broken is not null) break;
        }
        return (world, done.ToImmutable());
    }

    /// <summary>Shortens a run that breaks an invariant. The result contains only events that are needed to break this
    /// invariant.</summary>
    /// <remarks>The result is 1-minimal: without any one of its events, the run doesn't break the invariant. In a run
    /// of at most 60 events, this is also true for any two events.</remarks>
    public static Finding Shrink<TWorld>(Func<TWorld> make, Finding finding) where TWorld : class, IWorld<TWorld>
    {
        Guarded<TWorld> Start() => new(make());
        var best = Shorten(Start, finding.Moves, world => world.Broken?.Invariant == finding.Broken.Invariant);
        return finding with { Moves = best, Broken = Replay(Start, best).World.Broken! };
    }

    /// <summary>Removes unnecessary events from a run. The condition <c>holds</c> must still be true at the end of the
    /// shorter run.</summary>
    /// <remarks>If the run has at most <c>longestForPairs</c> events, this method also tries to remove each pair of
    /// events, which is much slower than removing single events.</remarks>
    public static ImmutableArray<Move> Shorten<TWorld>(Func<TWorld> make, ImmutableArray<Move> moves,
        Func<TWorld, bool> holds, int longestForPairs = 60) where TWorld : class, IWorld<TWorld>
    {
        List<TWorld> states = [make()]; // all states of the shortest run found so far
        var best = Replay(() => states[0], moves, (_, state) => states.Add(state)).Done;
        foreach (var fewer in Shrinking.Candidates(() => best, longestForPairs)) Try(fewer);
        return best;

        void Try(ImmutableArray<Move> fewer)
        {
            var same = fewer.AsSpan().CommonPrefixLength(best.AsSpan());
            var tried = states[..(same + 1)];
            var (world, rest) = Replay(() => states[same], fewer[same..], (_, state) => tried.Add(state));
            if (same + rest.Length < best.Length && holds(world)) (best, states) = ([.. best[..same], .. rest], tried);
        }
    }

    internal static ulong RunSeed(ulong seed, long run)
    {
        var draws = new Draws(seed ^ ((ulong)run * 0xD1342543DE82EF95));
        return draws.Next();
    }

    internal static void DrawWeights<TWorld>(ref Draws draws, int[] weights) where TWorld : class, IWorld<TWorld>
    {
        for (var kind = 0; kind < weights.Length; kind++)
            weights[kind] = TWorld.Kinds[kind][0] == '!'
                ? FaultWeights[draws.Below(FaultWeights.Length)]
                : NormalWeights[draws.Below(NormalWeights.Length)];
    }

    internal static int TotalWeight(List<Move> moves, int[] weights)
    {
        var total = 0;
        foreach (var move in moves) total += weights[move.Kind];
        return total;
    }

    internal static Move MoveAt(List<Move> moves, int[] weights, int at)
    {
        foreach (var move in moves)
            if ((at -= weights[move.Kind]) < 0) return move;
        throw new ArgumentOutOfRangeException(nameof(at), "must be less than the sum of the weights");
    }

    /// <summary>Returns the state of the simulation after an event. If the protocol's code throws, the method returns
    /// the unchanged state, and stores the exception in the <c>out</c> parameter.</summary>
    private static TWorld? Take<TWorld>(TWorld world, Move move, out Exception? thrown)
        where TWorld : class, IWorld<TWorld>
    {
        thrown = null;
        try
        {
            return world.After(move);
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            thrown = e;
            return world;
        }
    }

    private static void KeepQuiet(List<Move> moves, QuietEnd end, IReadOnlyList<string> kinds) =>
        moves.RemoveAll(move => move.Kind != end.Tick
            && (kinds[move.Kind][0] == '!' || end.GoesOn?.Invoke(move) != true));

    private static Move Pick(ref Draws draws, List<Move> moves, int[] weights) =>
        TotalWeight(moves, weights) is > 0 and var total
            ? MoveAt(moves, weights, draws.Below(total))
            : moves[draws.Below(moves.Count)];

    private static readonly int[] NormalWeights = [4, 16, 16, 64];
    private static readonly int[] FaultWeights = [0, 1, 1, 4, 8];
}
