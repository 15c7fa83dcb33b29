using Stateless;

namespace Reference.Replication.Controllers;

/// <summary>The phases of a broker's registration with the ensemble.</summary>
public enum RegistrarPhase
{
    /// <summary>The broker isn't connected to the ensemble, but its earlier session may still be alive.</summary>
    Unconnected,

    /// <summary>The broker reads the cluster id from ZooKeeper, and checks whether its own broker id is already
    /// registered.</summary>
    Looking,

    /// <summary>The registering broker has found no cluster id in ZooKeeper, and is now creating one.</summary>
    Founding,

    /// <summary>The broker is deleting its outdated registration. A registration is outdated if it belongs to an
    /// earlier session, or if the controller has overwritten it by mistake.</summary>
    Clearing,

    /// <summary>The broker waits until another registration with the same broker id disappears.</summary>
    Waiting,

    /// <summary>The broker creates its registration.</summary>
    Registering,

    /// <summary>The broker is registered, and its current session owns the registration.</summary>
    Registered,

    /// <summary>The broker can't register because of a problem that an operator must fix.</summary>
    Refused,
}

/// <summary>The events that move a broker's registration to another phase.</summary>
public enum RegistrarTrigger
{
    /// <summary>The broker has connected to the ensemble.</summary>
    SessionConnected,

    /// <summary>The broker has lost its connection to the ensemble, or its session has ended.</summary>
    SessionLost,

    /// <summary>The cluster has no id yet.</summary>
    NoCluster,

    /// <summary>The broker has found that its registration znode belongs to an earlier ZooKeeper session, or was
    /// overwritten.</summary>
    StaleFound,

    /// <summary>The broker has found another broker's registration with the same broker id.</summary>
    IdTaken,

    /// <summary>The broker has found that its broker id isn't registered in ZooKeeper yet.</summary>
    NothingFound,

    /// <summary>The broker has found a registration that it created in its current ZooKeeper session.</summary>
    OwnFound,

    /// <summary>This broker must read its registration znode again, because the znode may have changed.</summary>
    MustReread,

    /// <summary>Another broker still uses the same broker id, or the data folder belongs to another cluster.</summary>
    Conflict,
}

/// <summary>The table of all allowed phase changes of a broker's registration. The page <c>spec/generated/phases.md</c>
/// draws this table.</summary>
public static class RegistrarPhases
{
    private static readonly RegistrarPhase?[,] Table =
        PhaseTable<RegistrarPhase, RegistrarTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the next phase of a broker's registration, given the current phase and an event.</summary>
    /// <exception cref="InvalidOperationException">The table doesn't allow this change.</exception>
    [Rule("CTRL-PHASE-1")]
    public static RegistrarPhase After(RegistrarPhase phase, RegistrarTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"the event {trigger} isn't allowed in the phase {phase}");

    /// <summary>Builds a state machine that defines the allowed transitions between the phases of a broker's
    /// registration. Its initial state is <c>phase</c>.</summary>
    public static StateMachine<RegistrarPhase, RegistrarTrigger> Machine(RegistrarPhase phase)
    {
        var machine = new StateMachine<RegistrarPhase, RegistrarTrigger>(phase);
        machine.Configure(RegistrarPhase.Unconnected)
            .Permit(RegistrarTrigger.SessionConnected, RegistrarPhase.Looking)
            .PermitReentry(RegistrarTrigger.SessionLost);
        machine.Configure(RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.NoCluster, RegistrarPhase.Founding)
            .Permit(RegistrarTrigger.StaleFound, RegistrarPhase.Clearing)
            .Permit(RegistrarTrigger.IdTaken, RegistrarPhase.Waiting)
            .Permit(RegistrarTrigger.NothingFound, RegistrarPhase.Registering)
            .Permit(RegistrarTrigger.OwnFound, RegistrarPhase.Registered)
            .Permit(RegistrarTrigger.Conflict, RegistrarPhase.Refused)
            .PermitReentry(RegistrarTrigger.MustReread)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        machine.Configure(RegistrarPhase.Founding)
            .Permit(RegistrarTrigger.MustReread, RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        machine.Configure(RegistrarPhase.Clearing)
            .Permit(RegistrarTrigger.MustReread, RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        machine.Configure(RegistrarPhase.Waiting)
            .Permit(RegistrarTrigger.MustReread, RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.Conflict, RegistrarPhase.Refused)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        machine.Configure(RegistrarPhase.Registering)
            .Permit(RegistrarTrigger.MustReread, RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        machine.Configure(RegistrarPhase.Registered)
            .Permit(RegistrarTrigger.MustReread, RegistrarPhase.Looking)
            .Permit(RegistrarTrigger.SessionLost, RegistrarPhase.Unconnected);
        return machine;
    }
}
