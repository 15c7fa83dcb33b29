using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Lists the coverage goals: situations that the random runs of a single replica must reach.</summary>
internal sealed partial class OneReplicaWorld
{
    private static readonly ImmutableArray<Reachable<ReplicaEffect>> EffectGoals =
    [
        new("records are committed", e => e is HighWatermarkAdvanced),
        new("a producer times out", e => e is AnswerProduce { Error: ReplicaError.RequestTimedOut }),
        new("a producer is fenced", e => e is AnswerProduce { Error: ReplicaError.InvalidProducerEpoch }),
        new("a batch is out of order", e => e is AnswerProduce { Error: ReplicaError.OutOfOrderSequence }),
        new("the ISR gets too small", e => e is AnswerProduce { Error: ReplicaError.NotEnoughReplicasAfterAppend }),
        new("a forged fetch is refused", e => e is AnswerFetch { Error: ReplicaError.StaleBrokerEpoch }),
        new("a follower joins the ISR", e => e is WriteIsr { Joiner.Value: not Absent.Number }),
        new("a replica stays eligible", e => e is WriteIsr { Elr.IsEmpty: false }),
        new("the leader reads the stored state", e => e is ReadState),
        new("the replica refuses to lead", e => e is RefuseOrder { Error: ReplicaError.StorageError }),
        new("the log is truncated", e => e is Truncate),
        new("the log is replaced", e => e is TruncateFully),
        new("old records are deleted", e => e is MoveLogStart),
        new("the replica is deleted", e => e is DeleteLog),
        new("the replica waits for a flush", e => e is Flush),
        new("the high watermark is stored", e => e is CheckpointHighWatermark),
    ];

    public static IReadOnlyList<string> Goals { get; } = [.. EffectGoals.Select(goal => goal.Name)];

    private static string? GoalOf(ReplicaEffect effect) =>
        EffectGoals.FirstOrDefault(goal => goal.Reached(effect))?.Name;
}
