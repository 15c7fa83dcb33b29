using System.Globalization;
using Stateless;

namespace Reference.Coordination;

/// <summary>The phases of a client's connection to a server.</summary>
public enum ConnectionPhase
{
    /// <summary>The client waits until the leader has confirmed its session.</summary>
    Opening,

    /// <summary>The client's session is confirmed, and the client can send requests.</summary>
    Open,

    /// <summary>The client has asked to end its session, and must not send further requests.</summary>
    Closing,
}

/// <summary>The events that change the phase of a client connection.</summary>
public enum ConnectionTrigger
{
    /// <summary>The client can now use its session on this connection. Either the creation of a new session has been
    /// committed, or the leader has confirmed that an existing session is still valid.</summary>
    SessionConfirmed,

    /// <summary>The client has asked to end its session.</summary>
    CloseAsked,
}

/// <summary>The table of all allowed phase changes of a client's connection. The diagrams in <c>spec/</c> are drawn
/// from this class.</summary>
public static class ConnectionPhases
{
    private static readonly ConnectionPhase?[,] Table =
        PhaseTable<ConnectionPhase, ConnectionTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the next phase of a connection, given its current phase and an event.</summary>
    /// <exception cref="InvalidOperationException">The event isn't allowed in this phase.</exception>
    public static ConnectionPhase After(ConnectionPhase phase, ConnectionTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"a connection in the phase {phase} can't handle {trigger}");

    /// <summary>Builds a state machine that defines the allowed transitions between the phases of a client connection.
    /// Its initial state is <c>phase</c>.</summary>
    public static StateMachine<ConnectionPhase, ConnectionTrigger> Machine(ConnectionPhase phase)
    {
        var machine = new StateMachine<ConnectionPhase, ConnectionTrigger>(phase);
        machine.Configure(ConnectionPhase.Opening).Permit(ConnectionTrigger.SessionConfirmed, ConnectionPhase.Open);
        machine.Configure(ConnectionPhase.Open).Permit(ConnectionTrigger.CloseAsked, ConnectionPhase.Closing);
        return machine;
    }
}

/// <summary>A client's unanswered request: either a write in progress, or a request queued behind one of that client's
/// writes.</summary>
public readonly partial record struct Pending(int Xid, Request Request) : IFingerprinted
{
    /// <summary>Whether the server sent this request on the client's behalf, so the client expects no
    /// response.</summary>
    internal bool IsUnasked { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Xid} {Request}");
}

/// <summary>A client's connection to this server.</summary>
/// <param name="Id">The id of the connection.</param>
/// <param name="Phase">The phase of the connection.</param>
/// <param name="Session">The client's session. In the phase Opening, the session isn't confirmed yet.</param>
/// <param name="Password">The password of the session.</param>
/// <param name="TimeoutMs">The session timeout in milliseconds, or 0 while the server doesn't know it.</param>
/// <param name="SeenZxid">The last zxid that the client had seen when it connected.</param>
/// <param name="Identities">The client's address, and the identities that the client has proved since it
/// connected.</param>
/// <param name="Waiting">The requests without a response, in the order in which the client sent them. The first one is
/// always a write.</param>
public sealed partial record Connection(
    ConnectionId Id,
    ConnectionPhase Phase,
    SessionId Session,
    Blob Password,
    int TimeoutMs,
    long SeenZxid,
    ImmutableArray<Identity> Identities,
    Sequence<Pending> Waiting) : IFingerprinted
{
    /// <summary>The client's IP address.</summary>
    public string Address => Identities[0].Id;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Id} {Address} {Session} {Phase}, {Waiting.Count} waiting");
}
