using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Gives each step a priority of its own, which is drawn again when another task touches the same field (Yuan
/// et al., CAV 2018). Locks are no such conflict.</summary>
internal sealed class PosStrategy(Plan plan) : PriorityStrategy(plan, inherits: false)
{
    private readonly Dictionary<ulong, SharedAccess> _pending = [];

    protected override object Pick(List<object> enabled, object current, SharedAccess? access, bool isNewSite)
    {
        var done = _pending.GetValueOrDefault(IdOf(current));
        foreach (var other in enabled)
            if (done.ConflictsWith(_pending.GetValueOrDefault(IdOf(other)))) Priorities.Remove(IdOf(other));
        Priorities.Remove(IdOf(current));
        _pending[IdOf(current)] = access ?? default;
        return Highest(enabled);
    }
}
