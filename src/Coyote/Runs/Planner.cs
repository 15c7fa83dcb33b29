namespace Reference.Coyote.Runs;

/// <summary>Completes the plans of one test's sampled runs with what the runs so far have shown.</summary>
internal sealed class Planner
{
    private const int RunsPerSite = 10, Orders = 16;

    /// <summary>The user's own code is the likelier place of a bug, so its sites get this many runs first.</summary>
    private const int HeadStart = 3;

    /// <summary>By whether the runs look for races.</summary>
    private readonly Dictionary<bool, RunLength> _lengths = new() { [false] = default, [true] = default };

    /// <summary>The sites with conflicts, and how many runs have aimed at each.</summary>
    private readonly OrderedDictionary<int, int> _racingSites = [];

    /// <summary>The number of choices in each run that has ended before its preemption.</summary>
    private readonly Dictionary<(bool LooksForRaces, int Order), int> _ends = [];

    private bool _isTimed;
    private uint _preemptions;
    private int _order;

    public Plan Complete(Plan plan, Run? last)
    {
        if (last is not null) LearnFrom(last);
        plan = plan with
        {
            IsSlow = plan.MayBeSlow && !_isTimed,
            Spins = last?.Clock?.Pace.Spins ?? [],
            Length = _lengths[plan.LooksForRaces],
        };
        return plan.Strategy switch
        {
            Strategy.Race => AtRacingSite(plan) ?? AtAnyChoice(plan),

            // Loops take most steps, so the other half preempts only in code that has hardly run yet.
            Strategy.Pct when plan.Seed / 4 % 2 == 1 => AtAnyChoice(plan),
            _ => plan,
        };
    }

    private void LearnFrom(Run run)
    {
        _isTimed |= run.Clock?.Stalls.IsTimed == true;
        if (run is not { Plan: var plan, Strategy: { Length: var length, Conflicts: var conflicts } }) return;
        _lengths[plan.LooksForRaces] = _lengths[plan.LooksForRaces].After(length, plan.HasPriorities);
        foreach (var site in conflicts.Sites) _racingSites.TryAdd(site, SharedAccess.IsInPackage(site) ? HeadStart : 0);
        if (plan.Preemption is var (order, choice) && length.Choices <= choice)
            _ends[(plan.LooksForRaces, order)] = length.Choices;
    }

    /// <summary>Once each site has had its runs, this mostly returns null.</summary>
    private Plan? AtRacingSite(Plan plan)
    {
        if (_racingSites.Count == 0) return null;
        var (site, runs) = _racingSites.MinBy(site => site.Value);
        if (runs >= RunsPerSite && plan.Seed % 5 > 0) return null;
        _racingSites[site]++;
        return plan with { Site = site };
    }

    /// <summary>If a short task goes first, nobody is left to preempt a long one. So the next order is one that isn't
    /// known to end too early.</summary>
    private Plan AtAnyChoice(Plan plan)
    {
        var choice = PctStrategy.Spread(++_preemptions, plan.Length.Choices);
        _order = Enumerable.Range(_order + 1, Orders).Select(order => order % Orders)
            .MaxBy(order => _ends.GetValueOrDefault((plan.LooksForRaces, order), int.MaxValue) > choice);
        return plan with { Strategy = Strategy.Pct, Preemption = (_order, choice) };
    }
}
