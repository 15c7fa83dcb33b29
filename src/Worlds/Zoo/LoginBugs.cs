using Reference.Replication.Logins;
using Step = Reference.Kernel.Step<Reference.Replication.Logins.LoginState, Reference.Replication.Logins.LoginEffect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug H1: a client that has proved one name gets the name that it asks for (CVE-2017-12610).</summary>
internal class ActsAsAnybody(LoginOffer offer) : Login(offer)
{
    protected override string? UserOf(string proven, string authorizationId) =>
        authorizationId.Length == 0 ? proven : authorizationId;
}

/// <summary>Bug H2: the broker adds nothing to the client's nonce, so an overheard proof fits again.</summary>
internal class ClientChoosesNonce(LoginOffer offer) : Login(offer)
{
    protected override Step OnScramGreeting(LoginState s, string token, string ownNonce, IAccounts accounts) =>
        base.OnScramGreeting(s, token, "", accounts);
}

/// <summary>Bug H3: only the nonce of RFC 5802 counts, which locks out librdkafka before 2.6.1.</summary>
internal class NonceTooStrict(LoginOffer offer) : Login(offer)
{
    protected override bool IsOfThisExchange(ScramProof awaited, string nonce) => nonce == awaited.Nonce;
}

/// <summary>Bug H4: requests pass during a renewal, which the client needn't ever finish.</summary>
internal class ServesDuringRenewal(LoginOffer offer) : Login(offer)
{
    protected override Step OnRequest(LoginState s, RequestArrived m) =>
        s is { Phase: LoginPhase.Exchanging, User: { } user } ? new(s, [new Pass(user)]) : base.OnRequest(s, m);
}

/// <summary>Bug H5: a bearer token's expiry counts only at the login, as in Kafka before KIP-368.</summary>
internal class OutlivesToken(LoginOffer offer) : Login(offer)
{
    protected override long ExpiryOf(LoginState s, long nowMs, long remainingMs) =>
        base.ExpiryOf(s, nowMs, LoginState.Never);
}

/// <summary>Bug H6: a renewal may prove another name.</summary>
internal class RenewalChangesUser(LoginOffer offer) : Login(offer)
{
    protected override bool MayBecome(LoginState s, string user) => true;
}

/// <summary>Bug H7: an unknown user is refused at its first token, as in Kafka.</summary>
internal class UnknownUserRefusedEarly(LoginOffer offer) : Login(offer)
{
    protected override Step OnScramGreeting(LoginState s, string token, string ownNonce, IAccounts accounts) =>
        ScramGreeting.Parse(token) is { User: var user }
        && accounts.CredentialOf(user, ScramMechanism.Find(s.Mechanism)!) is null
            ? Fail(s, $"{user} is unknown")
            : base.OnScramGreeting(s, token, ownNonce, accounts);
}

/// <summary>Bug H8: a renewal checks no password, since the connection has proved its name before.</summary>
internal class RenewalUnchecked(LoginOffer offer) : Login(offer)
{
    protected override Step OnPassword(LoginState s, string token, long nowMs, IAccounts accounts)
    {
        if (s.User is null || token.Split('\0') is not [_, var user, _] || user != s.User)
            return base.OnPassword(s, token, nowMs, accounts);
        var expiresAtMs = ExpiryOf(s, nowMs, LoginState.Never);
        return new(s with { Phase = LoginPhase.LoggedIn, ExpiresAtMs = expiresAtMs, Awaited = null },
            [new Welcome("", expiresAtMs - nowMs)]);
    }
}

/// <summary>Bug H9: after a wrong password the broker asks again, as a terminal would.</summary>
internal class AsksAgain(LoginOffer offer) : Login(offer)
{
    protected override Step OnPassword(LoginState s, string token, long nowMs, IAccounts accounts) =>
        base.OnPassword(s, token, nowMs, accounts) is { Effects: [Welcome] } step ? step : new(s, [new Challenge("")]);
}
