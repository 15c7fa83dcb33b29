using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Chooses who takes the next step of a sampled run, by its seed alone. <c>random</c> picks any operation, and
/// <c>probabilistic</c> mostly stays with the running one. The subclasses have priorities.</summary>
internal class Strategy(Plan plan)
{
    public const string Uniform = "random", Probabilistic = "probabilistic", Pct = "pct", Pos = "pos", Race = "race";

    /// <summary>Priorities would let a task spin for ever, so they end some steps after a fair run would have.
    /// </summary>
    private const int SpareSteps = 100, MostUnfairSteps = 25_000;

    private const int StepsPerSwitch = 8, FirstVisits = 2;

    private readonly Dictionary<int, int> _visits = [];

    public RunLength Length { get; private set; }

    public Conflicts Conflicts { get; } = new();

    public bool HasPriorities =>
        plan.HasPriorities && Length.Steps <= Math.Min(2L * plan.Length.Steps + SpareSteps, MostUnfairSteps);

    /// <summary>By the ids of operations. A missing one is drawn when it is needed.</summary>
    protected Dictionary<ulong, double> Priorities { get; } = [];

    /// <summary>All later draws follow from this.</summary>
    protected ulong Seed { get; set; } = (ulong)plan.Strategy[2] << 32 | plan.Seed;

    public static Strategy Of(Plan plan) => plan.Strategy switch
    {
        Pct => new PctStrategy(plan),
        Pos => new PosStrategy(plan),
        Race => new RaceStrategy(plan),
        _ => new Strategy(plan),
    };

    /// <param name="site">The last instruction that the run has announced.</param>
    /// <param name="access">What the current operation is about to do.</param>
    public object Choose(List<object> enabled, object current, int site, SharedAccess? access, bool mustBeFair)
    {
        Length = Length with { Steps = Length.Steps + 1 };
        if (access is { } known) Conflicts.Add(IdOf(current), known, isAlone: enabled.Count == 1);
        if (plan.Strategy is Pct or Race && HasEnded(current)) HandOnPriority(enabled, current);
        if (enabled is [var only]) return only;

        var isNewSite = (_visits[site] = _visits.GetValueOrDefault(site) + 1) <= FirstVisits;
        Length = new(Length.Steps, Length.Choices + 1, Length.AtNewSites + (isNewSite ? 1 : 0));
        return mustBeFair || !HasPriorities ? Any(enabled, current) : Pick(enabled, current, access, isNewSite);
    }

    protected virtual object Pick(List<object> enabled, object current, SharedAccess? access, bool isNewSite) =>
        Any(enabled, current);

    protected object Any(List<object> enabled, object current) =>
        plan.Strategy != Uniform && enabled.Contains(current) && Below(StepsPerSwitch) > 0
            ? current
            : enabled[Below(enabled.Count)];

    protected object Highest(List<object> enabled) => enabled.MaxBy(PriorityOf)!;

    protected int Below(int count) => (int)(Draw() * count);

    /// <summary>A task goes on after an <c>await</c> in the last operation that it has started.</summary>
    private void HandOnPriority(List<object> enabled, object ended)
    {
        if (enabled.Where(it => ParentOf(it) == IdOf(ended)).MaxBy(IdOf) is { } heir)
            Priorities[IdOf(heir)] = Math.Max(PriorityOf(heir), PriorityOf(ended));
    }

    private double PriorityOf(object operation) =>
        Priorities.TryGetValue(IdOf(operation), out var priority) ? priority : Priorities[IdOf(operation)] = Draw();

    /// <summary>SplitMix64. The first numbers of .NET's generator are alike for consecutive seeds.</summary>
    private double Draw()
    {
        var bits = Seed += 0x9E3779B97F4A7C15;
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return ((bits ^ (bits >> 31)) >> 11) / (double)(1UL << 53);
    }
}
