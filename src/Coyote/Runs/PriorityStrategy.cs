using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Runs operations by priority. That would let a task spin for ever, so the choices become probabilistic some
/// steps after a fair run would have ended.</summary>
/// <param name="inherits">Whether a task keeps its priority across an <c>await</c>.</param>
internal abstract class PriorityStrategy(Plan plan, bool inherits) : ProbabilisticStrategy(plan)
{
    private const int SpareSteps = 100, MostUnfairSteps = 25_000;

    private readonly long _unfairSteps = Math.Min(2L * plan.Length.Steps + SpareSteps, MostUnfairSteps);

    public override bool HasPriorities => Length.Steps <= _unfairSteps;

    /// <summary>By the ids of operations. A missing one is drawn when it is needed.</summary>
    protected Dictionary<ulong, double> Priorities { get; } = [];

    public override object Choose(List<object> enabled, object current, int site, SharedAccess? access, bool mustBeFair)
    {
        // A task goes on after an await in the last operation that it has started.
        if (inherits && HasEnded(current) && enabled.Where(it => ParentOf(it) == IdOf(current)).MaxBy(IdOf) is { } heir)
            Priorities[IdOf(heir)] = Math.Max(PriorityOf(heir), PriorityOf(current));
        return base.Choose(enabled, current, site, access, mustBeFair);
    }

    protected object Highest(List<object> enabled) => enabled.MaxBy(PriorityOf)!;

    private double PriorityOf(object operation) =>
        Priorities.TryGetValue(IdOf(operation), out var priority) ? priority : Priorities[IdOf(operation)] = Draw();
}
