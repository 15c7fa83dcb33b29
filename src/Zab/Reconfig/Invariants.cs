namespace Reference.Zab.Reconfig;

/// <summary>What clients and operators can observe of a reconfig.</summary>
internal static class ReconfigInvariants
{
    /// <summary>Compares the <c>server.N</c> lines that the operator has asked for with those in a response or a config
    /// file, or with the ports that a server has open.</summary>
    [Rule("COORD-INV-35")]
    public static readonly Invariant<(string Asked, string Found)> ServersFollowTheirLines = new("COORD-INV-35",
        "the response to a reconfig, and soon the ports and config files, show the lines that the operator asked for",
        at => at.Asked == at.Found);

    [Rule("COORD-INV-36")]
    public static readonly Invariant<(ImmutableArray<ServerLine> Lines, bool IsTlsOnly)> AcceptedLinesCanRun =
        new("COORD-INV-36",
            "an accepted reconfig leaves a voter, gives no address to two servers, and adds no plaintext port to TLS",
            at => at.Lines.Any(line => !line.IsObserver)
                && at.Lines.SelectMany(line => line.Endpoints).CountBy(address => address).All(uses => uses.Value == 1)
                && !(at.IsTlsOnly && at.Lines.Any(line => line.Client is not null)));
}
