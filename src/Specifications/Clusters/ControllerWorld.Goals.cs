using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Records which rare situations a run has reached.</summary>
public sealed partial class ControllerWorld
{
    private const string Recovered = "the cluster recovers";

    private static readonly ImmutableArray<Reachable<Effect>> RareEffects =
    [
        new("a controller resigns", e => e is Resign),
        new("no controller can be elected", e => e is CannotElect),
        new("a dead controller is removed", e => Writes<RemoveEntry>(e, MetadataKind.Controller)),
        new("a topic is created", e => Writes<CreateEntry>(e, MetadataKind.Topic)),
        new("a topic grows", e => Writes<SetEntry>(e, MetadataKind.Topic)),
        new("a topic is deleted", e => Writes<RemoveEntry>(e, MetadataKind.Topic)),
        new("leftover settings are overwritten", e => Writes<SetEntry>(e, MetadataKind.TopicSettings)),
        new("a report of lost records is cleared", e => Writes<SetEntry>(e, MetadataKind.Broker)),
        new("no replica is allowed to lead", e => e is ReportNoCandidate),
        new("a stopping broker still leads", e => e is AnswerShutdown { Remaining: not [] }),
    ];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } = [Recovered, .. RareEffects.Select(goal => goal.Name)];

    private void NoteGoals(Effect effect)
    {
        foreach (var goal in RareEffects) Reach(goal.Name, goal.Reached(effect));
    }

    private static bool Writes<TOperation>(Effect effect, MetadataKind kind) =>
        effect is Write write && write.Operations.Any(o => o is TOperation && o.Key.Kind == kind);
}
