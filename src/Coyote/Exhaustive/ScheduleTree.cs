using Reference.Coyote.Runs;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Exhaustive;

/// <summary>Searches the schedules depth first, and tries another thread only where a race shows that it may matter.
/// </summary>
/// <remarks>Without a bound, this is Source-DPOR with sleep sets (Abdulla, Aronis, Jonsson and Sagonas, "Optimal
/// dynamic partial order reduction", 2014). That may reach a schedule only through one with more preemptions. So with a
/// bound it tries all threads at a race, and also where the racing thread got its turn (Coons, Musuvathi and McKinley,
/// "Bounded partial-order reduction", 2013).</remarks>
/// <param name="bound">The most preemptions in a run.</param>
/// <param name="reduces">False tries every thread at every step, which tests the reduction.</param>
internal sealed class ScheduleTree(int? bound, bool reduces) : IDecider
{
    private readonly List<Node> _path = [];
    private bool _repeatsOthers;

    /// <summary>A sleep set entry: a thread whose next step needn't be tried again until another conflicts with
    /// it.</summary>
    private sealed record Sleeper(int Thread, HashSet<Touch> Touches, int KnownOwners)
    {
        public bool IsWokenBy(Step step) => step.Touches.Any(now => Touches.Any(then =>
            MayBeSame(now.Location, then.Location) && Touch.Conflict(now.Use, then.Use)));

        private bool MayBeSame(Location now, Location then) =>
            now.Part == then.Part && (now.Owner == then.Owner || Math.Min(now.Owner, then.Owner) >= KnownOwners);
    }

    private sealed class Node(Decision decision, int preemptions)
    {
        public int Count { get; } = decision.Count;

        public bool CanGoOn { get; } = decision.CanGoOn;

        public int[]? Threads { get; } = decision.Threads?.Select(thread => thread.Id).ToArray();

        public int Preemptions => preemptions;

        public int Option { get; set; }

        public bool WantsAll { get; set; }

        public HashSet<int> Wanted { get; } = [];

        public HashSet<int> Tried { get; } = [];

        public List<Sleeper> Sleepers { get; } = [];

        /// <summary>The step of the current option, with all values that it has drawn so far.</summary>
        public Sleeper? Taken { get; set; }

        public bool Sleeps(int thread) => Sleepers.Exists(sleeper => sleeper.Thread == thread);
    }

    /// <summary>The runs so far, without those that could only repeat others.</summary>
    public int Schedules { get; private set; }

    /// <summary>Whether the bound has left out a schedule.</summary>
    public bool HasMetBound { get; private set; }

    /// <summary>Whether a run has failed to repeat the beginning of an earlier one.</summary>
    public bool HasDiverged { get; private set; }

    /// <summary>Whether a racing step contained accesses at which no thread switch was possible.</summary>
    public bool HasMissedPoints { get; private set; }

    public int? Decide(Execution run, Decision decision)
    {
        if (_repeatsOthers || HasDiverged) return 0;
        var node = new Node(decision, run.Preemptions) { WantsAll = !reduces };
        if (run.Decisions < _path.Count)
        {
            var known = _path[run.Decisions];
            HasDiverged = known.Count != node.Count || !(known.Threads ?? []).SequenceEqual(node.Threads ?? []);
            return HasDiverged ? 0 : known.Option;
        }
        if (node.Threads is { } threads)
        {
            // The clock's move at rest isn't the stall that was tried, since it allows longer stalls afterwards.
            if (run.Steps[^1] is { Decision: >= 0 } last && !decision.IsAtRest)
                node.Sleepers.AddRange(_path[last.Decision].Sleepers.Where(sleeper => !sleeper.IsWokenBy(last)));
            node.Option = Array.FindIndex(threads, thread => !node.Sleeps(thread));
            if (_repeatsOthers = node.Option < 0) return 0;
        }
        _path.Add(node);
        return node.Option;
    }

    public bool PrepareNext(Execution run)
    {
        if (HasDiverged |= run.Decisions < _path.Count) return true;
        if (!_repeatsOthers) Schedules++;
        _repeatsOthers = false;
        if (reduces) Learn(run.Steps);
        while (_path is [.., var node] && !TakeNextOption(node)) _path.RemoveAt(_path.Count - 1);
        return _path.Count > 0;
    }

    private void Learn(List<Step> steps)
    {
        foreach (var step in steps)
            if (NodeOf(step) is { } node)
                (node.Taken ??= new(step.Thread, [], step.KnownOwners)).Touches.UnionWith(step.Touches);

        var order = new HappensBefore(steps, countsPreemptions: bound is not null);
        foreach (var (first, second, past) in order.Races)
        {
            HasMissedPoints |= steps[first].MissedPoints + steps[second].MissedPoints > 0;
            if (NodeOf(steps[first]) is not { } node) continue;
            if (bound is null) WantOneOf(node, order.ThreadsThatSwap(first, second, past));
            else WantAll(steps, first);
        }
    }

    private static void WantOneOf(Node node, List<int> threads)
    {
        if (threads.Exists(thread => node.Wanted.Contains(thread) || node.Sleeps(thread))) return;
        node.Wanted.UnionWith(threads.Intersect(node.Threads!).Take(1));
    }

    private void WantAll(List<Step> steps, int first)
    {
        NodeOf(steps[first])!.WantsAll = true;
        while (NodeOf(steps[first]) is { CanGoOn: true, Option: 0 }) first--;
        NodeOf(steps[first])?.WantsAll = true;
    }

    private Node? NodeOf(Step step) => _path.ElementAtOrDefault(step.Decision);

    private bool TakeNextOption(Node node)
    {
        if (node.Threads is not { } threads) return ++node.Option < node.Count;
        node.Tried.Add(threads[node.Option]);
        if (bound is null && node.Taken is { } taken) node.Sleepers.Add(taken);
        node.Taken = null;
        node.Option = Array.FindIndex(threads, thread => (node.WantsAll || node.Wanted.Contains(thread))
            && !node.Tried.Contains(thread) && !node.Sleeps(thread));
        var isBeyondBound = node.Option >= 0 && node.CanGoOn && node.Preemptions >= bound;
        HasMetBound |= isBeyondBound;
        return node.Option >= 0 && !isBeyondBound;
    }
}
