using Stateless;

namespace Reference.Replication.Logins;

internal enum LoginPhase
{
    /// <summary>The broker waits for the first handshake.</summary>
    Greeting,

    /// <summary>Client and broker exchange SASL tokens, for the first authentication or a re-authentication.</summary>
    Exchanging,

    LoggedIn,

    Dismissed,
}

internal enum LoginTrigger
{
    HandshakeAccepted,
    Proven,
    Refused,
}

/// <summary>The table of all allowed phase changes of a login. Any other change is an error.</summary>
internal static class LoginPhases
{
    /// <exception cref="InvalidOperationException">The table doesn't allow the event in this phase.</exception>
    public static LoginPhase After(LoginPhase phase, LoginTrigger trigger)
    {
        var machine = Machine(phase);
        machine.Fire(trigger);
        return machine.State;
    }

    /// <summary>Builds the table as a state machine that starts in <paramref name="phase"/>.</summary>
    public static StateMachine<LoginPhase, LoginTrigger> Machine(LoginPhase phase)
    {
        var machine = new StateMachine<LoginPhase, LoginTrigger>(phase);
        machine.Configure(LoginPhase.Greeting)
            .Permit(LoginTrigger.HandshakeAccepted, LoginPhase.Exchanging)
            .Permit(LoginTrigger.Refused, LoginPhase.Dismissed);
        machine.Configure(LoginPhase.Exchanging)
            .Permit(LoginTrigger.Proven, LoginPhase.LoggedIn)
            .Permit(LoginTrigger.Refused, LoginPhase.Dismissed);
        machine.Configure(LoginPhase.LoggedIn)
            .Permit(LoginTrigger.HandshakeAccepted, LoginPhase.Exchanging)
            .Permit(LoginTrigger.Refused, LoginPhase.Dismissed);
        return machine;
    }
}
