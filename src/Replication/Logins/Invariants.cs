namespace Reference.Replication.Logins;

/// <summary>The guarantees of SASL authentication, stated in terms of what a client has sent and received.</summary>
internal static class LoginInvariants
{
    /// <summary>
    /// <c>User</c> is the user as whom a request is served. <c>Proven</c> are the users whose valid credentials the
    /// client has presented.
    /// </summary>
    [Rule("SEC-SASL-INV-1")]
    public static readonly Invariant<(string User, IEnumerable<string> Proven)> NamesAreProven = new("SEC-SASL-INV-1",
        "a request runs only in the name of a user whose valid secret the client has used on its connection",
        at => at.Proven.Contains(at.User));

    /// <summary>
    /// <c>ProofEndsMs</c> is when the client's authentication expires: with its bearer token, or
    /// <c>connections.max.reauth.ms</c> after the client sent its credentials.
    /// </summary>
    [Rule("SEC-SASL-INV-2")]
    public static readonly Invariant<(long NowMs, long ProofEndsMs)> OldProofsEnd = new("SEC-SASL-INV-2",
        "a revoked secret serves no longer than connections.max.reauth.ms, and an expired token doesn't serve",
        at => at.NowMs < at.ProofEndsMs);

    [Rule("SEC-SASL-INV-3")]
    public static readonly Invariant<(string User, string? Earlier)> NamesNeverChange = new("SEC-SASL-INV-3",
        "all requests of a connection run in the same name", at => at.Earlier is null || at.Earlier == at.User);

    [Rule("SEC-SASL-INV-4")]
    public static readonly Invariant<(bool HasFailed, bool IsServed)> FailureIsFinal = new("SEC-SASL-INV-4",
        "after a wrong secret or an error, no login succeeds and no request passes on the connection",
        at => !(at.HasFailed && at.IsServed));

    /// <summary>
    /// Compares the responses to the same frame when the user doesn't exist and when it does, ignoring the bytes of the
    /// salt.
    /// </summary>
    [Rule("SEC-SASL-INV-5")]
    public static readonly Invariant<(string IfUnknown, string IfKnown)> UsersStayHidden = new("SEC-SASL-INV-5",
        "a client without a user's secret gets the same answers whether or not that user exists",
        at => at.IfUnknown == at.IfKnown);

    [Rule("SEC-SASL-LIVE-1")]
    public static readonly Invariant<(bool IsHonest, bool IsAnswered)> HonestClientsAreServed = new("SEC-SASL-LIVE-1",
        "a client with a valid secret logs in, and is served for the lifetime that it is told",
        at => at.IsAnswered || !at.IsHonest);
}
