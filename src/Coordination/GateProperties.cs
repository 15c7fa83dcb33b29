namespace Reference.Coordination;

/// <summary>The security guarantees of a server that requires SASL authentication.</summary>
internal static class GateProperties
{
    /// <summary>Compares a connection's authenticated identities with the user who really opened the
    /// connection.</summary>
    [Rule("SEC-ZK-INV-1")]
    public static readonly Invariant<(ImmutableArray<Identity> Identities, string User)> NamesAreProved = new(
        "SEC-ZK-INV-1", "a connection gets a SASL name only if its client knows that user's password",
        at => at.Identities.All(one => one.Scheme != "sasl" || one.Id == at.User));

    [Rule("SEC-ZK-INV-2")]
    public static readonly Invariant<(Request Passed, bool HasProved)> StrangersAreNotServed = new(
        "SEC-ZK-INV-2", "the service gets a request only from a connection on which a password was proved",
        at => at.HasProved || at.Passed is AuthRequest);

    [Rule("SEC-ZK-INV-3")]
    public static readonly Invariant<Request> CredentialsStopAtTheGate = new(
        "SEC-ZK-INV-3", "the service never gets a password",
        passed => passed is not AuthRequest { Credentials.Length: > 0 });

    [Rule("SEC-ZK-LIVE-1")]
    public static readonly Invariant<(Request? Passed, bool HasProved, bool HasErred)> UsersAreServed = new(
        "SEC-ZK-LIVE-1", "a client that has proved its password and made no mistake is served",
        at => at.Passed is not (null or AuthRequest) || !at.HasProved || at.HasErred);
}
