using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Nodes;

/// <summary>Explains violations of the invariants that concern one step of a single replica.</summary>
internal static class ReplicaVerdicts
{
    public static Verdict Of(string invariant, int broker, ReplicaState was, ReplicaState now)
    {
        var (headline, first, second) = invariant switch
        {
            "REPL-INV-1" => ("A broker counts records that it doesn't have.",
                $"The log of broker {broker} reaches {Range(now.Log)}.",
                $"Yet its high watermark is {now.HighWatermark}, and it has flushed up to offset {now.Log.Flushed}."),
            "REPL-INV-2" => ("A list of leader epochs is wrong.",
                $"The epochs of broker {broker} must rise, cover its log, and not exceed epoch {now.EnteredEpoch}.",
                $"Yet they don't. {Epochs(now.Log)}"),
            "REPL-INV-3" => Leadership(broker, now),
            "REPL-INV-4" => ("A high watermark moves backward.",
                $"The high watermark of broker {broker} was {was.HighWatermark}.",
                $"Yet it is now {now.HighWatermark}."),
            "REPL-INV-5" => ("A leader deletes records.",
                $"The log of broker {broker} reached {Range(was.Log)}.",
                $"Yet the log now reaches {Range(now.Log)}, although the broker still leads."),
            "REPL-INV-6" => ("A broker returns to an older state.",
                $"Broker {broker} was in {Epoch(was)}.", $"Yet it is now in {Epoch(now)}."),
            _ => throw new NotSupportedException($"{invariant} has no explanation"),
        };
        return new(headline, new(first, Node: broker), new(second, Node: broker));
    }

    /// <summary>Returns a sentence that says where each leader epoch begins in the given log.</summary>
    public static string Epochs(ReplicaLog log)
    {
        var starts = log.Epochs.Entries.Select(entry => $"epoch {entry.Epoch} from offset {entry.StartOffset}");
        return $"The list has {Words.List(starts, "no epoch")}, for a log {Range(log)}.";
    }

    private static (string, string, string) Leadership(int broker, ReplicaState state) => state switch
    {
        { Lead: null } => ("A leader can't do its work.", $"Broker {broker} leads.", "Yet it tracks no followers."),
        { Phase: not ReplicaPhase.Leading } => ("A follower acts as a leader.", $"Broker {broker} doesn't lead.",
            "Yet it still tracks followers and waiting producers."),
        _ => ("A producer waits for the wrong offset.",
            $"Broker {broker} has committed {state.HighWatermark} of {Words.Count(state.Log.End, "record")}.",
            "Yet producers wait for the high watermark to reach "
            + $"{Words.List(state.Lead.CommitWaiters.Select(waiter => waiter.RequiredOffset))}."),
    };

    private static string Range(ReplicaLog log) => $"from offset {log.Start} to offset {log.End}";

    private static string Epoch(ReplicaState state) => $"leader epoch {state.EnteredEpoch}"
        + (state.Partition is { } known ? $", with version {known.Version} of the partition's state" : "");
}
