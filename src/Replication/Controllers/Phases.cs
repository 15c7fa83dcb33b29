using Stateless;

namespace Reference.Replication.Controllers;

/// <summary>The phases of a broker that is the controller or can become the controller.</summary>
public enum ControllerPhase
{
    /// <summary>The broker isn't connected to the ensemble, so it can't be the controller.</summary>
    Unconnected,

    /// <summary>The broker checks whether another broker is the controller. If there is no controller, this broker
    /// tries to become the controller.</summary>
    Electing,

    /// <summary>Another broker is the controller. This broker watches the znode <c>/controller</c>.</summary>
    Standby,

    /// <summary>This broker is the controller, but is still reading the metadata. Until it has read all metadata, it
    /// makes no decisions.</summary>
    Loading,

    /// <summary>This broker is the controller, and has read all metadata.</summary>
    Active,
}

/// <summary>The events that move a broker to another <see cref="ControllerPhase"/>.</summary>
public enum ControllerTrigger
{
    /// <summary>The broker has connected to the ensemble.</summary>
    SessionConnected,

    /// <summary>The broker has lost its connection to the ensemble, or its session has ended.</summary>
    SessionLost,

    /// <summary>Another broker is the controller.</summary>
    OtherElected,

    /// <summary>The znode <c>/controller</c> has changed.</summary>
    ControllerChanged,

    /// <summary>This broker's session owns the znode <c>/controller</c>, so the broker is now the controller.</summary>
    Elected,

    /// <summary>The controller has read all metadata.</summary>
    Loaded,

    /// <summary>This broker no longer owns the znode <c>/controller</c>, or has learned that a later controller was
    /// elected.</summary>
    Deposed,
}

/// <summary>The table of all allowed changes from one <see cref="ControllerPhase"/> to another. The page
/// <c>spec/generated/phases.md</c> draws this table.</summary>
public static class ControllerPhases
{
    private static readonly ControllerPhase?[,] Table =
        PhaseTable<ControllerPhase, ControllerTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the <see cref="ControllerPhase"/> that follows <c>phase</c> when the event <c>trigger</c>
    /// happens.</summary>
    /// <exception cref="InvalidOperationException">The table doesn't allow this change.</exception>
    [Rule("CTRL-PHASE-1")]
    public static ControllerPhase After(ControllerPhase phase, ControllerTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"the event {trigger} isn't allowed in the phase {phase}");

    /// <summary>Builds a state machine that defines the allowed transitions between the phases of a controller. Its
    /// initial state is <c>phase</c>.</summary>
    public static StateMachine<ControllerPhase, ControllerTrigger> Machine(ControllerPhase phase)
    {
        var machine = new StateMachine<ControllerPhase, ControllerTrigger>(phase);
        machine.Configure(ControllerPhase.Unconnected)
            .Permit(ControllerTrigger.SessionConnected, ControllerPhase.Electing)
            .PermitReentry(ControllerTrigger.SessionLost);
        machine.Configure(ControllerPhase.Electing)
            .Permit(ControllerTrigger.OtherElected, ControllerPhase.Standby)
            .PermitReentry(ControllerTrigger.ControllerChanged)
            .Permit(ControllerTrigger.Elected, ControllerPhase.Loading)
            .Permit(ControllerTrigger.SessionLost, ControllerPhase.Unconnected);
        machine.Configure(ControllerPhase.Standby)
            .PermitReentry(ControllerTrigger.OtherElected)
            .Permit(ControllerTrigger.ControllerChanged, ControllerPhase.Electing)
            .Permit(ControllerTrigger.SessionLost, ControllerPhase.Unconnected);
        machine.Configure(ControllerPhase.Loading)
            .Permit(ControllerTrigger.Loaded, ControllerPhase.Active)
            .Permit(ControllerTrigger.Deposed, ControllerPhase.Electing)
            .Permit(ControllerTrigger.SessionLost, ControllerPhase.Unconnected);
        machine.Configure(ControllerPhase.Active)
            .Permit(ControllerTrigger.Deposed, ControllerPhase.Electing)
            .Permit(ControllerTrigger.SessionLost, ControllerPhase.Unconnected);
        return machine;
    }
}
