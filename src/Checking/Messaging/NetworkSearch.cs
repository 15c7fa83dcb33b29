using System.Globalization;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Checks all properties of a protocol, and tells the user why that takes long. One search visits all states,
/// and then each progress property gets a search of its own.</summary>
/// <param name="start">Returns the first state of a new simulation, which is reduced if the argument says so.</param>
internal sealed class NetworkSearch(
    string name, Func<bool, NetworkState> start, ExplorationRequest request, TextWriter output)
{
    private readonly Dictionary<string, long> _reached = [];

    /// <summary>Why a pass would mean nothing. The search goes on, because a failing run would tell more.</summary>
    private string? _vacuity;

    public double SecondsBetweenReports { get; init; } = 5;

    /// <summary>A shortest run for each "sometimes" property that the search has reached.</summary>
    public Dictionary<Broken, ImmutableArray<Move>> Examples { get; } = [];

    /// <summary>The other properties that are known to hold.</summary>
    public HashSet<Broken> Proved { get; } = [];

    public Exploration Run()
    {
        var first = start(request.Reduced);
        if (Vacuity.OfStart(first) is { } reason) throw new RefusalException(reason);
        var explored = VisitAll(first);
        for (var at = 0; at < first.Handlers.Progress.Count && explored.Violation is null; at++)
            if (Await(at) is { Fixpoint: false } open)
                explored = explored with { Fixpoint = false, Stopped = open.Stopped, Violation = open.Violation };
        if (explored.Violation is null && _vacuity is not null) throw new RefusalException(_vacuity);
        if (explored.Violation is not { Broken.Invariant: Thrown.InvariantId } thrown) return explored;

        var told = new NetworkRun(start(false), thrown.Moves).Broken ?? thrown.Broken;
        return explored with { Violation = thrown with { Broken = told } };
    }

    private Exploration VisitAll(NetworkState first)
    {
        var (growth, vacuity, handlers) = (new Growth(first), new Vacuity(first.Handlers), first.Handlers);
        foreach (var goal in handlers.Sometimes) _reached[goal.Claim] = 0;
        var model = new Model(this, first, growth, vacuity, request.Seed);
        var explored = Watched(name, growth, bounds => Explorer.Run(model, bounds));
        explored = explored with { Reached = explored.Reached.AddRange(_reached) };
        if (explored.Violation is { } found)
            return explored with { Violation = found with { Moves = first.Simplified(found.Moves) } };

        foreach (var goal in handlers.Sometimes)
            Print($"{name}: sometimes {goal.Claim}: " + (Examples.TryGetValue(goal, out var run)
                ? $"after {Words.Count(run.Length, "step")}" : "not reached"));
        if (!explored.Fixpoint) return explored;

        _vacuity = vacuity.OfSteps();
        if (_vacuity is null) Proved.UnionWith([.. handlers.Always, Linearizations.Property]);
        if (_vacuity is null)
            foreach (var finding in vacuity.Findings()) Print($"{name}: {finding}");
        if (handlers.Sometimes.Except(Examples.Keys).FirstOrDefault() is not { } missed) return explored;

        var never = missed with { Facts = $"no run reaches this, in {Words.Count(explored.States, "state")}" };
        return explored with { Fixpoint = false, Violation = new(0, [], never) };
    }

    private Exploration Await(int index)
    {
        var first = start(false);
        var (growth, (kind, property)) = (new Growth(first), first.Handlers.Progress[index]);
        var (title, hasBegun, hasWaited) = ($"{name}: {Waiting.Label(kind)} {property.Claim}", false, false);
        var explored = Watched(title, growth, new Waiting(first, index, request.Seed, Visit).Explore);
        if (explored.Stopped is { } why) return explored with { Stopped = $"{property.Invariant} is undecided, {why}" };
        if (!explored.Fixpoint) return explored;

        if (!hasWaited) _vacuity ??= Vacuity.OfNoWait(kind, property, hasBegun);
        if (_vacuity is null && Proved.Add(property))
            Print($"{title}: in every fair run ({Words.Count(explored.States, "state")})");
        return explored;

        void Visit(NetworkState state)
        {
            growth.Visit(state);
            (hasBegun, hasWaited) = (hasBegun || state.Judgement.Begins(index), hasWaited || state.Awaits(index));
        }
    }

    private Exploration Watched(string title, Growth growth, Func<Bounds, Exploration> explore)
    {
        var nextReport = SecondsBetweenReports;
        var explored = explore(request.Bounds.ForModelWithMemory() with { Watch = Watch });
        if (explored.Stopped is not null) Print($"{title}: {growth.Describe()}");
        return explored;

        void Watch(Progress progress)
        {
            growth.Reach(progress.Depth);
            request.Bounds.Watch?.Invoke(progress);
            if (progress.Seconds < nextReport || progress.Frontier == 0) return;

            nextReport = progress.Seconds + SecondsBetweenReports;
            Print(string.Create(CultureInfo.InvariantCulture,
                $"{title}: {progress.States:N0} states so far, depth {progress.Depth}, {progress.Seconds:F0} s; ")
                + growth.Describe());
        }
    }

    private void Print(string line)
    {
        // On a terminal, the command explore leaves the cursor at the end of its own line of progress.
        if (output == Console.Error && !Console.IsErrorRedirected) output.Write("\r\e[K");
        output.WriteLine(line);
    }

    private void NoteGoals(NetworkState state)
    {
        for (var at = 0; at < state.Handlers.Sometimes.Count; at++)
            if (state.Judgement.Reaches(at) && state.Handlers.Sometimes[at] is var goal && _reached[goal.Claim]++ == 0)
                Examples[goal] = state.Simplified(state.Path);
    }

    private sealed class Model(NetworkSearch search, NetworkState first, Growth growth, Vacuity vacuity, ulong seed)
        : IModel<NetworkState>
    {
        public IReadOnlyList<string> Kinds => NetworkState.Kinds;

        public IEnumerable<NetworkState> Initial => [Noted(first)];

        public ulong Fingerprint(in NetworkState state) => state.Fingerprint(seed);

        public void Expand(in NetworkState state, Successors<NetworkState> to)
        {
            foreach (var move in state.Moves())
            {
                var next = Noted(state.Try(move)!);
                to.Add(move, next, next.Broken);
            }
        }

        public Broken? Judge(in NetworkState state)
        {
            growth.Visit(state);
            search.NoteGoals(state);
            return state.Broken;
        }

        private NetworkState Noted(NetworkState state)
        {
            vacuity.NoteOperations(state);
            return state;
        }
    }
}
