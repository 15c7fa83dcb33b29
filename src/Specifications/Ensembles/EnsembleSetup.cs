using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The settings that all servers of a simulated ensemble share.</summary>
/// <param name="Members">The ids of all servers.</param>
/// <param name="LastCounter">How many transactions one epoch may have, or null for the default limit.</param>
/// <param name="Retained">How many transactions a server keeps in memory although a snapshot contains them.</param>
internal sealed record EnsembleSetup(ImmutableArray<int> Members, uint? LastCounter, int Retained)
{
    public const int MaxServers = 5;

    public ImmutableSortedSet<NodeId> Nodes => [.. Members.Select(id => new NodeId(id))];

    public static EnsembleSetup Random(Dice dice) => new(
        Members: [.. Enumerable.Range(1, dice.AnyOf(1, 2, 3, 3, 3, 3, 4, MaxServers, MaxServers))],
        LastCounter: dice.AnyOf<uint?>(2, 5, null, null),
        Retained: dice.AnyOf(0, 0, 1, 3));

    public PeerSettings SettingsOf(int server)
    {
        var settings = new PeerSettings(new(server), Nodes) { RetainedTransactions = Retained };
        return LastCounter is { } last ? settings with { LastCounter = last } : settings;
    }

    public override string ToString() => $"servers: {Members.Length}, transactions in an epoch: at most "
        + $"{LastCounter ?? uint.MaxValue}, transactions kept in memory after a snapshot: {Retained}";
}
