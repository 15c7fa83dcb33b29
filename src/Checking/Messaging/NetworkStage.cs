namespace Reference.Checking.Messaging;

/// <summary>Runs a protocol's simulation like any other, but judges and tells a run as a whole.</summary>
internal sealed class NetworkStage(Stage stage, Func<NetworkState> start) : Stage
{
    public override IReadOnlyList<string> Kinds => stage.Kinds;

    public static Stage Of<TNetwork>(string name, int nodes, Func<TNetwork> start)
        where TNetwork : NetworkState, IWorld<TNetwork> =>
        new NetworkStage(new Stage<TNetwork>(start) { World = name, Nodes = nodes }, start)
        {
            World = name,
            Nodes = nodes,
        };

    public override SimulationResult Simulate(ulong seed, long runs, TimeSpan? budget, int stepsPerRun) =>
        stage.Simulate(seed, runs, budget, stepsPerRun);

    public override Finding Shrink(Finding finding) => stage.Shrink(finding);

    public override T Accept<T>(IStageVisitor<T> visitor) => stage.Accept(visitor);

    public override (Broken? Broken, ImmutableArray<Move> Done) Replay(IEnumerable<Move> moves)
    {
        var run = new NetworkRun(start(), moves);
        return (run.Broken, run.Moves);
    }

    public override Narration Narrate(IEnumerable<Move> moves)
    {
        var run = new NetworkRun(start(), moves);
        return new([.. Enumerable.Range(0, run.States.Count).SelectMany(run.RowsOf)], run.Broken, run.Facts)
        {
            Names = run.End.Handlers.Names,
        };
    }
}
