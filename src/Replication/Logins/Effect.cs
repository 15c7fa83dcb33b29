namespace Reference.Replication.Logins;

/// <summary>The errors of a login, with the numbers of Kafka's protocol.</summary>
internal enum LoginError : short
{
    /// <summary>The connection closes without a response.</summary>
    Silence = 0,
    UnsupportedMechanism = 33,
    IllegalState = 34,
    AuthenticationFailed = 58,
}

internal abstract record LoginEffect;

/// <summary>The host handles the request in the user's name.</summary>
internal sealed record Pass(string User) : LoginEffect;

/// <summary>The host answers ApiVersions, which needs no login.</summary>
internal sealed record TellVersions : LoginEffect;

/// <summary>The host answers the handshake with the mechanisms on offer.</summary>
internal sealed record AcceptHandshake : LoginEffect;

/// <summary>The host answers with a token, to which the client must reply.</summary>
internal sealed record Challenge(string Token) : LoginEffect;

/// <summary>The host answers with the last token. The lifetime is 0 if the login never expires.</summary>
internal sealed record Welcome(string Token, long LifetimeMs) : LoginEffect;

/// <summary>The host checks a bearer token's signature and claims, and reports <see cref="BearerChecked"/> before it
/// reads the next frame.</summary>
internal sealed record CheckBearer(string Token) : LoginEffect
{
    public override string ToString() => nameof(CheckBearer);
}

/// <summary>The host tells the operator why a login has failed. The client doesn't learn it.</summary>
internal sealed record Audit(string Cause) : LoginEffect;

/// <summary>The host waits for <c>connection.failed.authentication.delay.ms</c>, answers with the error unless tokens
/// are bare, and closes the connection.</summary>
internal sealed record Dismiss(LoginError Error, string Message) : LoginEffect;
