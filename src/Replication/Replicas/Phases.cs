using Stateless;

namespace Reference.Replication.Replicas;

/// <summary>The phases of a replica.</summary>
public enum ReplicaPhase
{
    /// <summary>The replica neither leads nor follows, because its broker has just started or the controller has
    /// stopped the replica.</summary>
    Offline,

    /// <summary>The partition has no leader, so the replica waits until the controller chooses one.</summary>
    Leaderless,

    /// <summary>The follower compares its log with the leader's log, and removes the records that the leader doesn't
    /// have.</summary>
    Truncating,

    /// <summary>The follower has finished truncating its log to match the leader's log. It now fetches the records that
    /// it lacks.</summary>
    Fetching,

    /// <summary>The replica leads the partition.</summary>
    Leading,
}

/// <summary>The events that move a replica to another phase.</summary>
public enum ReplicaTrigger
{
    /// <summary>The controller has made this replica the leader.</summary>
    Elected,

    /// <summary>The controller has told this replica to follow a leader on a different broker.</summary>
    LeaderNamed,

    /// <summary>The controller has reported that the partition has no leader.</summary>
    LeaderMissing,

    /// <summary>The follower has removed all records that the leader doesn't have.</summary>
    LogsAgree,

    /// <summary>The follower's log doesn't match the leader's log.</summary>
    LogsDiverge,

    /// <summary>The controller has stopped the replica.</summary>
    Stopped,
}

/// <summary>The table of all allowed phase changes of a replica. The page spec/generated/phases.md draws this
/// table.</summary>
public static class ReplicaPhases
{
    private static readonly ReplicaPhase?[,] Table =
        PhaseTable<ReplicaPhase, ReplicaTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the next phase of a replica, given its current phase and an event.</summary>
    /// <exception cref="InvalidOperationException">The phase table doesn't allow <paramref name="trigger"/> in this
    /// phase.</exception>
    [Rule("REPL-PHASE-1")]
    public static ReplicaPhase After(ReplicaPhase phase, ReplicaTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"A replica that is {phase} can't handle {trigger}.");

    /// <summary>Builds a state machine that defines the allowed transitions between the phases of a replica. Its
    /// initial state is <c>phase</c>.</summary>
    public static StateMachine<ReplicaPhase, ReplicaTrigger> Machine(ReplicaPhase phase)
    {
        var machine = new StateMachine<ReplicaPhase, ReplicaTrigger>(phase);
        foreach (var each in Enum.GetValues<ReplicaPhase>())
        {
            var configuration = machine.Configure(each);
            Permit(configuration, each, ReplicaTrigger.Elected, ReplicaPhase.Leading);
            Permit(configuration, each, ReplicaTrigger.LeaderNamed, ReplicaPhase.Truncating);
            Permit(configuration, each, ReplicaTrigger.LeaderMissing, ReplicaPhase.Leaderless);
            Permit(configuration, each, ReplicaTrigger.Stopped, ReplicaPhase.Offline);
        }
        machine.Configure(ReplicaPhase.Truncating)
            .Permit(ReplicaTrigger.LogsAgree, ReplicaPhase.Fetching)
            .PermitReentry(ReplicaTrigger.LogsDiverge);
        machine.Configure(ReplicaPhase.Fetching).Permit(ReplicaTrigger.LogsDiverge, ReplicaPhase.Truncating);
        return machine;
    }

    private static void Permit(StateMachine<ReplicaPhase, ReplicaTrigger>.StateConfiguration from, ReplicaPhase phase,
        ReplicaTrigger trigger, ReplicaPhase to)
    {
        if (phase == to) from.PermitReentry(trigger);
        else from.Permit(trigger, to);
    }
}
