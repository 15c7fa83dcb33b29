namespace Reference.Checking.Playing;

/// <summary>One state of a simulation that a user steps through. The states form a tree, so the user can go back and
/// choose a different event without losing the states already visited.</summary>
public abstract class Moment
{
    private readonly List<Moment> _branches = [];

    private Moment(Moment? before, Move move) => (Before, Move, Number) = (before, move, before?.Number + 1 ?? 0);

    /// <summary>The previous state, or null at the start of the run.</summary>
    public Moment? Before { get; }

    /// <summary>The event that led to this state.</summary>
    public Move Move { get; }

    /// <summary>The number of steps from the start of the run to this state.</summary>
    public int Number { get; }

    /// <summary>The states that the user has already visited by taking one step from this state. Each newly visited
    /// state is added at the end of the list.</summary>
    public IReadOnlyList<Moment> Branches => _branches;

    public abstract Picture Picture { get; }

    /// <summary>Describes the event that led to this state. Null at the start of the run.</summary>
    public abstract Choice? Cause { get; }

    /// <summary>Everything that happened in the step that led to this state.</summary>
    public abstract IReadOnlyList<RunEvent> Events { get; }

    /// <summary>The events that can happen next. Faults come last.</summary>
    public abstract IReadOnlyList<(Move Move, Choice Choice)> Choices { get; }

    /// <summary>The invariant that is false in this state, or null.</summary>
    public abstract Broken? Broken { get; }

    /// <summary>Explains the invariant that is false in this state. Null if all invariants are true.</summary>
    public abstract Verdict? Verdict { get; }

    /// <summary>Whether an injected bug made a server deviate from the correct protocol in the latest step.</summary>
    public bool IgnoresRule => Events.Any(e => e.Kind == RunEventKind.Difference);

    /// <summary>Says which event led to this state, and names the most important consequence of the event.</summary>
    public string Sentence => field ??= Cause is null ? "The run begins." : $"{Cause.Text}.{Consequence(Cause)}";

    /// <summary>Returns the initial state of the given simulation. The simulation must implement
    /// <see cref="IPlayable{TSelf}"/>, so that a user can step through it.</summary>
    public static Moment First(Stage stage) => stage.Accept(new Starter());

    /// <summary>Returns the initial state of a simulation that can be played, but has no random runs.</summary>
    /// <param name="first">The simulation.</param>
    /// <param name="brokenIn">Returns the invariant that is false in a state, or null.</param>
    public static Moment First<TWorld>(TWorld first, Func<TWorld, Broken?> brokenIn)
        where TWorld : class, IPlayable<TWorld> =>
        new Of<TWorld>(first, new(brokenIn, (_, _, _) => false), null, default);

    /// <summary>Returns the state after an event, or null if the event can't happen now.</summary>
    public Moment? After(Move move)
    {
        if (_branches.Find(branch => branch.Move == move) is { } known) return known;
        var next = Take(move);
        if (next is not null) _branches.Add(next);
        return next;
    }

    /// <summary>Plays several events, and returns the last state. Events that can't happen are skipped.</summary>
    public Moment After(IEnumerable<Move> moves) => moves.Aggregate(this, (at, move) => at.After(move) ?? at);

    /// <summary>Returns all states from the start of the run to this state.</summary>
    public Moment[] Path()
    {
        var path = new Moment[Number + 1];
        for (var at = this; at is not null; at = at.Before) path[at.Number] = at;
        return path;
    }

    /// <summary>Returns a text that shows the complete internal state of the simulated nodes.</summary>
    public abstract string Dump();

    /// <summary>Returns whether an invariant is broken, either in this state or in one random run that starts
    /// here.</summary>
    public abstract bool BreaksInRandomRun(ulong seed, int steps);

    private protected abstract Moment? Take(Move move);

    private string Consequence(Choice cause)
    {
        var notes = Events
            .Where(e => e is { From: 0, Brief: { } brief } && !cause.Text.Contains(brief, StringComparison.Ordinal))
            .ToList();
        if ((notes.Find(e => e.Kind == RunEventKind.Difference) ?? notes.LastOrDefault()) is not { } note) return "";
        return $" {Words.Capital(Picture.Nodes[note.Node - 1].Name)} {note.Brief}.";
    }

    private sealed class Starter : IStageVisitor<Moment>
    {
        public Moment Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
            new Of<TWorld>(make(), new(world => world.Broken, (world, seed, steps) =>
                SimulatedRuns.Run("", () => world, seed, 1, null, steps).Found is not null), null, default);
    }

    private sealed record Checks<TWorld>(Func<TWorld, Broken?> BrokenIn, Func<TWorld, ulong, int, bool> BreaksFrom);

    private sealed class Of<TWorld>(TWorld world, Checks<TWorld> checks, Of<TWorld>? before, Move move)
        : Moment(before, move) where TWorld : class
    {
        public override Picture Picture => field ??= Playable.Draw();

        public override Choice? Cause => field ??= Previous?.Playable.Describe(Move);

        public override IReadOnlyList<RunEvent> Events =>
            field ??= Previous is null ? [] : [.. Playable.Tell(Previous.World, Move, Number)];

        public override IReadOnlyList<(Move Move, Choice Choice)> Choices => field ??=
            [.. Playable.Offer().Select(m => (Move: m, Choice: Playable.Describe(m))).OrderBy(c => c.Choice.IsFault)];

        public override Broken? Broken => checks.BrokenIn(World);

        public override Verdict? Verdict => field ??= Playable.Explain();

        private TWorld World => world;

        private IPlayable<TWorld> Playable => (IPlayable<TWorld>)World;

        private Of<TWorld>? Previous => (Of<TWorld>?)Before;

        public override string Dump() => Playable.Dump();

        public override bool BreaksInRandomRun(ulong seed, int steps) =>
            Broken is not null || checks.BreaksFrom(World, seed, steps);

        private protected override Moment? Take(Move move) =>
            Playable.Play(move) is { } next ? new Of<TWorld>(next, checks, this, move) : null;
    }
}
