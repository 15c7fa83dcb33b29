using Reference.Checking;
using Reference.Worlds.Ensembles;

namespace Reference.Labs.Judging;

/// <summary>One search for a run in which a solution goes wrong.</summary>
internal sealed record Trial(Func<(Passed Work, Finding? Found)> Search, Func<Finding, Examiner, Counterexample> Draw)
{
    /// <summary>A wrong solution can make a world infinite.</summary>
    private const int MaxStates = 150_000;

    public static Trial Explore(string about, ZabSetup setup, Func<ZabWorld, Broken?> stuck) => Of(about, setup.Servers,
        () => ZabWorld.Start(setup), () => Explore(about, new ZabModel(setup, check: stuck)));

    public static Trial Explore<T>(string about, int nodes, Func<T> start, Func<T, Broken?> stuck,
        Func<T, Move, bool>? skips = null) where T : class, IWorld<T> => Of(about, nodes, start, () => Explore(about,
        new WorldModel<Demanding<T>>(() => new(start(), _ => null, skips), judge: state => stuck(state.World))));

    public static Trial Walk<T>(string about, int nodes, Func<T> start, Func<T, Broken?> stuck, int runs, int steps,
        Func<T, Move, bool>? skips = null) where T : class, IWorld<T> => Of(about, nodes, start, () =>
    {
        var first = new Demanding<T>(start(), stuck, skips);
        var found = SimulatedRuns.Run(about, () => first, seed: 1, runs, stepsPerRun: steps).Found;
        return (new(about, 0, runs, false), found is null ? null : SimulatedRuns.Shrink(() => first, found));
    });

    private static Trial Of<T>(string about, int nodes, Func<T> start, Func<(Passed, Finding?)> search)
        where T : class, IWorld<T> => new(search,
        (found, examiner) => Retelling.Of(new Stage<T>(start) { World = about, Nodes = nodes }, found, examiner));

    private static (Passed, Finding?) Explore<T>(string about, IModel<T> model)
    {
        var result = Explorer.Run(model, new(MaxStates, Workers: 1));
        return (new(about, result.States, 0, result.Fixpoint), result.Violation?.In(about));
    }

    /// <summary>A world in which it is an error to be stuck, and which offers fewer moves.</summary>
    private sealed class Demanding<T>(T world, Func<T, Broken?> stuck, Func<T, Move, bool>? skips)
        : IWorld<Demanding<T>> where T : class, IWorld<T>
    {
        public static IReadOnlyList<string> Kinds => T.Kinds;

        public static IReadOnlyList<string> Goals => T.Goals;

        public T World => world;

        public Broken? Broken { get; } = world.Broken ?? stuck(world);

        public ulong Reached => world.Reached;

        public IReadOnlyList<string> Trail => world.Trail;

        public void Moves(List<Move> moves)
        {
            world.Moves(moves);
            if (skips is not null) moves.RemoveAll(move => skips(world, move));
        }

        public Demanding<T>? After(Move move) => world.After(move) is { } next ? new(next, stuck, skips) : null;

        public ulong Fingerprint(ulong seed) => world.Fingerprint(seed);
    }
}
