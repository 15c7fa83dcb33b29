using Stateless;

namespace Reference.Zab;

/// <summary>The four phases of ZAB. Their numbers are the same as in the ZAB paper.</summary>
public enum Phase
{
    /// <summary>Phase 0: the servers elect a leader.</summary>
    Election,

    /// <summary>Phase 1: the leader and its followers agree on an epoch.</summary>
    Discovery,

    /// <summary>Phase 2: the followers copy the leader's history.</summary>
    Synchronization,

    /// <summary>Phase 3: the leader sends new transactions, and all servers apply them in the same order.</summary>
    Broadcast,
}

/// <summary>The events that move a server from one phase of ZAB to another.</summary>
public enum Trigger
{
    /// <summary>The server begins to lead, or to follow a leader.</summary>
    LeaderDecided,

    /// <summary>The event that ends the discovery phase. On a leader, the event occurs when a quorum has promised to
    /// join the new epoch. On a follower, the event occurs when the follower answers the leader's NEWEPOCH
    /// message.</summary>
    EpochPromised,

    /// <summary>Synchronization has finished: a leader has a quorum of acknowledgements for NEWLEADER, or a follower
    /// has received UPTODATE.</summary>
    QuorumSynchronized,

    /// <summary>A leader has stepped down, or a follower has left its leader.</summary>
    LeaderLost,
}

/// <summary>Defines which phase a server enters after each event. The diagram in spec/generated/phases.md is drawn from
/// this class.</summary>
public static class Phases
{
    private static readonly Phase?[,] Table =
        PhaseTable<Phase, Trigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the phase that a server enters when this event happens.</summary>
    /// <exception cref="InvalidOperationException">The event isn't allowed in this phase.</exception>
    public static Phase After(Phase phase, Trigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"{trigger} can't happen in the phase {phase}");

    /// <summary>Returns a state machine that starts in the given phase. In each phase, the state machine accepts only
    /// the events that ZAB allows.</summary>
    public static StateMachine<Phase, Trigger> Machine(Phase phase)
    {
        var machine = new StateMachine<Phase, Trigger>(phase);
        machine.Configure(Phase.Election).Permit(Trigger.LeaderDecided, Phase.Discovery);
        machine.Configure(Phase.Discovery)
            .Permit(Trigger.EpochPromised, Phase.Synchronization)
            .Permit(Trigger.LeaderLost, Phase.Election);
        machine.Configure(Phase.Synchronization)
            .Permit(Trigger.QuorumSynchronized, Phase.Broadcast)
            .Permit(Trigger.LeaderLost, Phase.Election);
        machine.Configure(Phase.Broadcast).Permit(Trigger.LeaderLost, Phase.Election);
        return machine;
    }
}
