namespace Reference.Replication.Controllers;

/// <summary>Chooses the brokers that store new partitions, so that the replicas of a partition are in as many racks as
/// possible. Brokers without a rack count as one more rack.</summary>
internal sealed class RackPlacement
{
    /// <summary>The brokers, interleaved by rack: the first broker of each rack, then the second, and so on.</summary>
    private readonly ImmutableArray<(BrokerId Id, int Rack)> _ring;
    private readonly int _racks;

    public RackPlacement(IEnumerable<(BrokerId Id, string? Rack)> brokers)
    {
        var racks = brokers.OrderBy(b => b.Id).GroupBy(b => b.Rack, b => b.Id)
            .OrderBy(rack => rack.Key, StringComparer.Ordinal).ToImmutableArray();
        _racks = racks.Length;
        _ring =
        [
            .. racks.SelectMany((members, rack) => members.Select((id, turn) => (Id: id, Rack: rack, Turn: turn)))
                .OrderBy(b => b.Turn).Select(b => (b.Id, b.Rack)),
        ];
    }

    /// <summary>Whether there are racks to spread the replicas over.</summary>
    public bool HasSeveralRacks => _racks > 1;

    /// <inheritdoc cref="ReplicaPlacement.Of"/>
    [Rule("CTRL-SPREAD-2")]
    public ImmutableArray<ImmutableArray<BrokerId>> Of(int partitions, int replicas, Spread spread) =>
        From(0, partitions, replicas, spread.Start % _ring.Length, spread.Shift % _ring.Length);

    /// <inheritdoc cref="ReplicaPlacement.OfAdded"/>
    [Rule("CTRL-SPREAD-2")]
    public ImmutableArray<ImmutableArray<BrokerId>> OfAdded(ImmutableArray<ImmutableArray<BrokerId>> existing,
        int count)
    {
        var start = _ring.Index().FirstOrDefault(b => b.Item.Id == existing[0][0]).Index;
        return From(existing.Length, count, existing[0].Length, start, start);
    }

    private ImmutableArray<ImmutableArray<BrokerId>> From(int first, int end, int replicas, int start, int shift) =>
    [
        .. Enumerable.Range(first, end - first)
            .Select(p => Choose((p + start) % _ring.Length, (shift + (p / _ring.Length)) * _racks, replicas)),
    ];

    /// <summary>
    /// Chooses one partition's replicas. Each follower comes from a rack with the fewest replicas so far. A tie goes to
    /// the next broker on the ring, starting <paramref name="skipped"/> places after the leader.
    /// </summary>
    private ImmutableArray<BrokerId> Choose(int leader, int skipped, int replicas)
    {
        var others = _ring.Length - 1;
        var candidates = Enumerable.Range(0, others)
            .Select(i => _ring[(leader + 1 + ((skipped + i) % others)) % _ring.Length]).ToList();
        List<(BrokerId Id, int Rack)> chosen = [_ring[leader]];
        var inRack = new int[_racks];
        while (chosen.Count < replicas)
        {
            inRack[chosen[^1].Rack]++;
            chosen.Add(candidates.MinBy(b => inRack[b.Rack]));
            candidates.Remove(chosen[^1]);
        }
        return [.. chosen.Select(b => b.Id)];
    }
}
