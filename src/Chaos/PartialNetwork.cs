namespace Reference.Chaos;

/// <summary>The links that still work between five ensemble servers, which are counted from 1.</summary>
/// <param name="Links">A bit for each of the ten links.</param>
internal sealed record PartialNetwork(int Links)
{
    public const int Servers = 5;

    private static readonly (int A, int B)[] Pairs =
        [.. from a in Enumerable.Range(1, Servers) from b in Enumerable.Range(a + 1, Servers - a) select (a, b)];

    public IEnumerable<(int A, int B)> Cuts => Pairs.Except(Working);

    private IEnumerable<(int A, int B)> Working => Pairs.Where((_, bit) => (Links >> bit & 1) != 0);

    /// <summary>Returns a network in which this server reaches a quorum. In about half of them, no other server does.
    /// </summary>
    public static PartialNetwork Around(int hub, Random random)
    {
        var rivals = Enumerable.Range(1, random.Next(2) * Servers).Except([hub]);
        return Draw(random, network => network.ReachesQuorum(hub) && !rivals.Any(network.ReachesQuorum));
    }

    public static PartialNetwork Draw(Random random, Func<PartialNetwork, bool> suits)
    {
        while (true)
            if (new PartialNetwork(random.Next(1 << Pairs.Length)) is var network && suits(network)) return network;
    }

    public bool ReachesQuorum(int server) => Working.Count(link => link.A == server || link.B == server) >= Servers / 2;

    public override string ToString() =>
        $"the ensemble has only the links {string.Join(", ", Working.Select(link => $"{link.A}-{link.B}"))}";
}
