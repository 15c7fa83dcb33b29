using Reference.Models;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>Says which bugs the proved models must find when no invariant helps them.</summary>
internal static class ModelledBugs
{
    /// <summary>These bugs of elections, timers and stalled disks only cost progress, so the models allow
    /// them.</summary>
    public static ImmutableArray<string> Safe { get; } =
        ["A3", "A4", "A5", "A6", "A13", "A14", "A15", "C5", "C6", "C19", "C20"];

    /// <summary>Returns the invariant that stands for the model of a core, or null if it has none.</summary>
    public static string? ModelOf(Type core) => core.IsAssignableTo(typeof(Peer)) ? ZabJudge.Invariant : null;

    /// <summary>Returns the same search with the model as its only judge, or null if the bug's core has no
    /// model.</summary>
    public static ZooBug? JudgedByModel(this ZooBug bug) =>
        ModelOf(bug.Classes[0].Type) is { } model ? bug with { Invariants = [model] } : null;

    /// <summary>Returns those of the searches in which a model must find a bug, if there is one.</summary>
    public static ImmutableArray<ZooBug> Among(IEnumerable<ZooBug> bugs) =>
        [.. bugs.Where(bug => !Safe.Contains(bug.Id)).Select(JudgedByModel).OfType<ZooBug>()];
}
