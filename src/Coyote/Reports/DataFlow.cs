using System.Runtime.CompilerServices;

namespace Reference.Coyote.Reports;

/// <summary>A field, an element, or a whole object of .NET. A static field has no owner.</summary>
internal readonly record struct Variable(object? Owner, int Part)
{
    public bool Equals(Variable other) => Owner == other.Owner && Part == other.Part;

    public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Owner), Part);
}

/// <summary>How many operations and activities a run had begun at some time.</summary>
internal readonly record struct Moment(ulong Operations, int Activities);

/// <summary>One read or write of a variable.</summary>
/// <param name="Words">What a report puts before the value.</param>
internal sealed record Usage(long Number, Row Row, Moment Moment, Variable Variable, bool Writes, string Words)
{
    /// <summary>Null if the value isn't known.</summary>
    public StrongBox<object?>? Value { get; set; }

    public Activity Task => Row.Who!.Owner;
}

/// <summary>Two usages of one variable whose order matters, because one of them writes.</summary>
internal sealed record Conflict(Usage Earlier, Usage Later);

/// <summary>Finds the conflicts between the tasks of a run. Of a very long run, it forgets some.</summary>
internal sealed class DataFlow
{
    private const int MostVariables = 200_000, MostConflicts = 50_000, MostReads = 16, MostPerRow = 16;

    /// <summary>For each variable, its last write, and each activity's last read since then.</summary>
    private readonly Dictionary<Variable, List<Usage>> _last = [];
    private readonly List<Conflict> _conflicts = [];

    /// <summary>Only the end of a run shows which activities are tasks. What the test prepares for a task that has yet
    /// to begin is left out.</summary>
    public IEnumerable<Conflict> Conflicts => _conflicts.Where(it => it.Earlier.Task != it.Later.Task
        && !(it.Earlier.Task.Kind == Activity.Test && it.Later.Task.BeganAfter(it.Earlier.Moment)));

    public void Add(Usage usage)
    {
        if (_last.Count == MostVariables) _last.Clear();
        if (_conflicts.Count >= MostConflicts) _conflicts.RemoveRange(MostConflicts / 4, MostConflicts / 2);
        if (usage.Row.Usages.Count == MostPerRow) usage.Row.Usages.RemoveAt(0);
        usage.Row.Usages.Add(usage);

        if (!_last.TryGetValue(usage.Variable, out var last)) _last[usage.Variable] = last = [];
        foreach (var earlier in last.Where(earlier => earlier.Writes || usage.Writes))
            if (earlier.Row.Who != usage.Row.Who) _conflicts.Add(new(earlier, usage));
        last.RemoveAll(earlier => usage.Writes || (!earlier.Writes && earlier.Row.Who == usage.Row.Who));
        if (last.Count > MostReads) last.RemoveAt(MostReads / 2);
        last.Add(usage);
    }
}
