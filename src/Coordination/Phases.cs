using Stateless;

namespace Reference.Coordination;

/// <summary>The role of a server in the ZooKeeper service.</summary>
public enum Role
{
    /// <summary>The server neither leads nor follows a leader, and serves no clients.</summary>
    Inactive,

    /// <summary>The server serves clients, and forwards their writes to the leader.</summary>
    Following,

    /// <summary>The server is the leader. It serves its own clients, and validates every write request in the
    /// ensemble.</summary>
    Leading,

    /// <summary>The server has no leader, and serves reads to clients that accept stale data.</summary>
    ReadOnly,
}

/// <summary>The events that change the role of a server.</summary>
public enum RoleTrigger
{
    /// <summary>ZAB has elected another server as the leader.</summary>
    FoundLeader,

    /// <summary>ZAB has elected this server as the leader.</summary>
    BecameLeader,

    /// <summary>The server has stopped leading, or has lost its leader.</summary>
    LostEpoch,

    /// <summary>The server has replaced its state with a snapshot. The server's role stays the same.</summary>
    TookSnapshot,

    /// <summary>The server has had no leader for some time, and its settings allow read-only mode.</summary>
    StayedAlone,

    /// <summary>A read-only server has found a leader, and is about to load a snapshot or to serve clients
    /// normally.</summary>
    CaughtUp,
}

/// <summary>The table of all allowed role changes of a server. The diagrams in <c>spec/</c> are drawn from this
/// class.</summary>
public static class Roles
{
    private static readonly Role?[,] Table =
        PhaseTable<Role, RoleTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the next role of a server, given its current role and an event.</summary>
    /// <exception cref="InvalidOperationException">The event isn't allowed in this role.</exception>
    public static Role After(Role role, RoleTrigger trigger) =>
        Table[(int)role, (int)trigger]
            ?? throw new InvalidOperationException($"a server in the role {role} can't handle {trigger}");

    /// <summary>Returns a state machine that contains all allowed role changes, and starts in the given role.</summary>
    public static StateMachine<Role, RoleTrigger> Machine(Role role)
    {
        var machine = new StateMachine<Role, RoleTrigger>(role);
        machine.Configure(Role.Inactive)
            .Permit(RoleTrigger.FoundLeader, Role.Following)
            .Permit(RoleTrigger.BecameLeader, Role.Leading)
            .Permit(RoleTrigger.StayedAlone, Role.ReadOnly)
            .PermitReentry(RoleTrigger.TookSnapshot);
        machine.Configure(Role.ReadOnly).Permit(RoleTrigger.CaughtUp, Role.Inactive);
        machine.Configure(Role.Following).Permit(RoleTrigger.LostEpoch, Role.Inactive);
        machine.Configure(Role.Leading).Permit(RoleTrigger.LostEpoch, Role.Inactive);
        return machine;
    }
}
