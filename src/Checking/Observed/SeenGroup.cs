namespace Reference.Checking.Observed;

/// <summary>What the members of one consumer group have been told about offsets and owners.</summary>
/// <param name="Committed">The highest acknowledged offset of each partition.</param>
internal sealed partial record SeenGroup(ImmutableSortedDictionary<string, long> Committed,
    ImmutableSortedDictionary<(string Partition, int Generation), string> Owners) : IFingerprinted
{
    public static readonly SeenGroup None = new(ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<(string, int), string>(Ordinal<int>.Pairs));

    /// <summary>The coordinator has acknowledged a commit.</summary>
    public SeenGroup Commit(string partition, long offset) => Committed.GetValueOrDefault(partition, -1) >= offset
        ? this : this with { Committed = Committed.SetItem(partition, offset) };

    /// <summary>Judges a fetched offset, or −1 for none. Call it on the history from before the request.</summary>
    public Violation? Fetch(string partition, long offset) =>
        Committed.TryGetValue(partition, out var committed) && offset < committed
            ? Property.CommittedOffsetsAreReturned.Broken(Harm.WentBack, $"the committed offset of {partition} was "
                + $"acknowledged as {committed}, and is {(offset < 0 ? "gone" : $"{offset} now")}")
            : null;

    /// <summary>A member was given a partition for one generation.</summary>
    public SeenGroup Assign(string member, int generation, string partition, out Violation? violation)
    {
        var owner = Owners.GetValueOrDefault((partition, generation), member);
        violation = owner == member ? null : Property.OneOwnerPerPartition.Broken(Harm.OwnedTwice,
            $"{owner} and {member} got {partition} in generation {generation}");
        return this with { Owners = Owners.SetItem((partition, generation), owner) };
    }
}
