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

    /// <summary>Holds while an operator rolls out one new set of <c>server.N</c> lines.</summary>
    [Rule("ZAB-INV-32")]
    public static readonly Invariant<(MemberConfig Before, ImmutableArray<NodeId> Edited, int Changes)>
        AnEditChangesTheMembersOnce = new("ZAB-INV-32",
            "new server.N lines change the members at most once, and not before a majority of the voters has them",
            at => at.Changes <= (at.Before.HasQuorum(at.Edited) ? 1 : 0));

    [Rule("ZAB-INV-33")]
    public static readonly Invariant<(ImmutableArray<Entry> Acknowledged, History Leader)> EditsLoseNoWrite =
        new("ZAB-INV-33", "during an edit of the files, each new leader has all acknowledged writes",
            at => at.Acknowledged.All(at.Leader.Entries.Contains));

    [Rule("ZAB-LIVE-6")]
    public static readonly ProgressProperty<(MemberConfig File, IReadOnlyList<NodeState> Listed)>
        MembersBecomeThoseOfTheFiles = new("ZAB-LIVE-6",
            "once the files agree and faults stop, the members are those of the files, and serve under one leader",
            at => Liveness.LeaderOfAll(at.Listed) is not null && at.Listed.All(s =>
                s.Durable.History.MembersAt(s.Committed) is { IsJoint: false } logged && logged.HasServersOf(at.File)));
}
