using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Chooses who takes the next step of a sampled run, by its seed alone.</summary>
/// <remarks>
/// <list type="bullet">
/// <item><c>random</c> picks any operation, and <c>probabilistic</c> mostly stays with the running one.</item>
/// <item><c>pct</c> runs the operation with the highest priority, and preempts it at up to three steps (Burckhardt et
/// al., ASPLOS 2010). So one task can wait for hundreds of another's steps.</item>
/// <item><c>pos</c> gives each step a priority of its own, which is drawn again when another task touches the same
/// field (Yuan et al., CAV 2018).</item>
/// <item><c>race</c> stops one task at or just after an instruction at which earlier runs had <see cref="Conflicts"/>,
/// as RaceFuzzer does (Sen, PLDI 2008). Few of a library's thousands of steps are such ones.</item>
/// </list>
/// </remarks>
internal sealed class Strategy
{
    public const string Uniform = "random", Probabilistic = "probabilistic", Pct = "pct", Pos = "pos", Race = "race";

    /// <summary>Priorities would let a task spin for ever, so they end some steps after a fair run would have.
    /// </summary>
    private const int SpareSteps = 100;

    private const int StepsPerSwitch = 8, FirstVisits = 2;
    private const double GoldenRatio = 0.618033988749895;

    private readonly string _name;
    private readonly RunLength _expected;
    private readonly bool _preemptsAtNewSites;
    private readonly int[] _preemptions = [];
    private readonly Dictionary<ulong, double> _priorities = [];
    private readonly Dictionary<ulong, SharedAccess> _pending = [];
    private readonly Dictionary<int, int> _visits = [];
    private readonly int _site;
    private readonly bool _mixesOthers;
    private int _visitsLeft, _stepsLeft, _stoppedFor;
    private object? _stopped;
    private ulong _state;

    public Strategy(Plan plan)
    {
        (_name, _expected, _state) = (plan.Strategy, plan.Length, (ulong)plan.Strategy[2] << 32 | plan.Seed);
        if (_name == Race)
        {
            // The simplest run is the likeliest: at the first visit, one task after the other runs as far as it can.
            (_site, _mixesOthers) = (plan.Site, Below(3) == 0);
            _visitsLeft = 1 + Below(_mixesOthers ? 6 : 1 + Below(2));
            _stepsLeft = Math.Max(0, Below(4) - 1);
            _stoppedFor = _mixesOthers ? Below(_expected.Choices / 2) : int.MaxValue;
        }
        if (_name != Pct) return;

        // Loops take most steps, so half of the runs preempt only in code that has hardly run yet.
        _preemptsAtNewSites = plan.Seed / 4 % 2 == 0;
        var count = _preemptsAtNewSites ? _expected.AtNewSites : _expected.Choices;

        // Consecutive seeds spread the first preemption evenly.
        var first = (int)(plan.Seed * GoldenRatio % 1 * count);
        _preemptions = [first, .. Enumerable.Range(0, Below(3)).Select(_ => first + Below(count - first))];
    }

    public RunLength Length { get; private set; }

    public Conflicts Conflicts { get; } = new();

    /// <param name="site">The last instruction that the run has announced.</param>
    /// <param name="access">What the current operation is about to do.</param>
    public object Choose(List<object> enabled, object current, int site, SharedAccess? access, bool mustBeFair)
    {
        Length = Length with { Steps = Length.Steps + 1 };
        if (access is { } known) Conflicts.Add(IdOf(current), known, isAlone: enabled.Count == 1);
        if (_name is Pct or Race && HasEnded(current)) HandOnPriority(enabled, current);
        if (enabled is [var only]) return only;

        var isNew = (_visits[site] = _visits.GetValueOrDefault(site) + 1) <= FirstVisits;
        var position = !_preemptsAtNewSites ? Length.Choices : isNew ? Length.AtNewSites : -1;
        Length = new(Length.Steps, Length.Choices + 1, Length.AtNewSites + (isNew ? 1 : 0));
        if (_name is Uniform or Probabilistic || mustBeFair || Length.Steps > 2 * _expected.Steps + SpareSteps)
            return Any(enabled, current);

        if (_name == Pos) Redraw(enabled, current, access ?? default);
        else if (_name == Race) enabled = WithoutStopped(enabled, current, access?.Site);
        else if (_preemptions.Contains(position)) Preempt(enabled, current);
        return _mixesOthers ? Any(enabled, current) : enabled.MaxBy(PriorityOf)!;
    }

    private object Any(List<object> enabled, object current) =>
        _name != Uniform && enabled.Contains(current) && Below(StepsPerSwitch) > 0
            ? current
            : enabled[Below(enabled.Count)];

    private List<object> WithoutStopped(List<object> enabled, object current, int? site)
    {
        if (site == _site && --_visitsLeft == 0) _stopped = current;
        if (current == _stopped && _stepsLeft-- > 0) return enabled.Contains(current) ? [current] : enabled;
        return _stopped is null || _stoppedFor-- <= 0 ? enabled : enabled.FindAll(it => it != _stopped);
    }

    /// <summary>A task goes on after an <c>await</c> in the last operation that it has started.</summary>
    private void HandOnPriority(List<object> enabled, object ended)
    {
        if (enabled.Where(it => ParentOf(it) == IdOf(ended)).MaxBy(IdOf) is { } heir)
            _priorities[IdOf(heir)] = Math.Max(PriorityOf(heir), PriorityOf(ended));
    }

    private void Preempt(List<object> enabled, object current)
    {
        foreach (var operation in enabled) _priorities.Remove(IdOf(operation));
        _priorities[IdOf(current)] = -Length.Choices;
    }

    private void Redraw(List<object> enabled, object current, SharedAccess next)
    {
        var done = _pending.GetValueOrDefault(IdOf(current));
        foreach (var other in enabled)
            if (done.ConflictsWith(_pending.GetValueOrDefault(IdOf(other)))) _priorities.Remove(IdOf(other));
        _priorities.Remove(IdOf(current));
        _pending[IdOf(current)] = next;
    }

    private double PriorityOf(object operation) =>
        _priorities.TryGetValue(IdOf(operation), out var priority) ? priority : _priorities[IdOf(operation)] = Draw();

    private int Below(int count) => (int)(Draw() * count);

    /// <summary>SplitMix64. The first numbers of .NET's generator are alike for consecutive seeds.</summary>
    private double Draw()
    {
        var bits = _state += 0x9E3779B97F4A7C15;
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return ((bits ^ (bits >> 31)) >> 11) / (double)(1UL << 53);
    }
}
