using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Runs the operation with the highest priority, and preempts it at up to three steps (Burckhardt et al.,
/// ASPLOS 2010). So one task can wait for hundreds of another's steps.</summary>
internal sealed class PctStrategy : Strategy
{
    private const double GoldenRatio = 0.618033988749895;

    private readonly bool _preemptsAtNewSites;
    private readonly int[] _preemptions;

    public PctStrategy(Plan plan) : base(plan)
    {
        // Loops take most steps, so half of the runs preempt only in code that has hardly run yet.
        _preemptsAtNewSites = plan.Seed / 4 % 2 == 0;
        var count = Count(plan.Length);

        // Consecutive seeds spread the first preemption evenly.
        var first = (int)(plan.Seed * GoldenRatio % 1 * count);
        _preemptions = [first, .. Enumerable.Range(0, Below(3)).Select(_ => first + Below(count - first))];
    }

    protected override object Pick(List<object> enabled, object current, SharedAccess? access, bool isNewSite)
    {
        if ((isNewSite || !_preemptsAtNewSites) && _preemptions.Contains(Count(Length) - 1))
        {
            foreach (var operation in enabled) Priorities.Remove(IdOf(operation));
            Priorities[IdOf(current)] = -Length.Choices;
        }
        return Highest(enabled);
    }

    private int Count(RunLength length) => _preemptsAtNewSites ? length.AtNewSites : length.Choices;
}
