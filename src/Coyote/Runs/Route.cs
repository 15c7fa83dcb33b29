using Reference.Coyote.Steps;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>A step at which a run leaves the plain order, and the id of the operation that it turns to.</summary>
internal sealed record Detour(int Step, ulong To)
{
    /// <summary>The same by the operations' descent and own steps, which still fits if other detours are left out.
    /// </summary>
    public (ulong From, int OwnStep, ulong To)? Relative { get; init; }

    public Detour Shifted(int steps) =>
        Relative is var (from, ownStep, to) ? this with { Relative = (from, ownStep + steps, to) } : this;
}

/// <summary>Records the order of a run as its detours, and steers it along the planned ones. In the <i>plain order</i>,
/// an operation runs until it waits, then the oldest follows, and the clock comes last.</summary>
internal sealed class Route(IReadOnlyList<Detour>? planned)
{
    private readonly ILookup<(ulong?, int), Detour>? _planned =
        planned?.ToLookup(detour => (detour.Relative?.From, detour.Relative?.OwnStep ?? detour.Step));

    private readonly Dictionary<ulong, int> _ownSteps = [];
    private (object Plain, ulong From, int OwnStep)? _open;

    public List<Detour> Detours { get; } = [];

    public int Steps { get; private set; }

    /// <summary>Returns the operation that must run next, or null to leave that to the strategy.</summary>
    public object? Choose(List<object> enabled, object current, ulong? clock)
    {
        Arrive(current);
        Steps++;
        var from = DescentOf(current);

        // Whether an operation must wait depends on the others, so such steps don't count as its own.
        var before = _ownSteps.GetValueOrDefault(from);
        var ownStep = enabled.Contains(current) ? _ownSteps[from] = before + 1 : -before;
        var plain = ownStep > 0 && IdOf(current) != clock ? current
            : enabled.MinBy(it => IdOf(it) == clock ? ulong.MaxValue : IdOf(it))!;
        _open = (plain, from, ownStep);
        if (_planned is null) return null;
        if (_planned[(from, ownStep)].Concat(_planned[(null, Steps)]).FirstOrDefault() is not { } detour) return plain;

        return enabled.FirstOrDefault(
            it => detour.Relative is { } relative ? DescentOf(it) == relative.To : IdOf(it) == detour.To, plain);
    }

    /// <summary>Takes note of the operation that the last step has chosen.</summary>
    public void Arrive(object chosen)
    {
        if (_open is var (plain, from, ownStep) && plain != chosen)
            Detours.Add(new(Steps, IdOf(chosen)) { Relative = (from, ownStep, DescentOf(chosen)) });
        _open = null;
    }
}
