namespace Reference.Checking.Observed;

/// <summary>What clients have seen of one transaction.</summary>
[Flags]
internal enum Sighting
{
    None = 0,

    /// <summary>The producer has sent a request to commit. Note it before the request leaves.</summary>
    CommitRequested = 1,

    CommitAcknowledged = 2,

    /// <summary>A read_committed consumer got one of its records, or a group has one of its offsets.</summary>
    Read = 4,

    /// <summary>A read_committed consumer went past one of its records without getting it.</summary>
    Skipped = 8,
}

/// <summary>What producers and read_committed consumers have seen of each transaction, by any number that the caller
/// gives it.</summary>
internal sealed partial record SeenTransactions(ImmutableSortedDictionary<long, Sighting> Sightings) : IFingerprinted
{
    public static readonly SeenTransactions None = new(ImmutableSortedDictionary<long, Sighting>.Empty);

    [Rule("TXN-INV-4")]
    public static readonly Property AllOrNothing =
        new("TXN-INV-4", "consumers read all records of a transaction, or none");

    [Rule("TXN-INV-5")]
    public static readonly Property CommitsAreComplete =
        new("TXN-INV-5", "consumers read every record of a transaction whose commit was acknowledged");

    [Rule("TXN-INV-6")]
    public static readonly Property OnlyCommittedIsRead =
        new("TXN-INV-6", "a read_committed consumer reads no record of an open or aborted transaction");

    public SeenTransactions With(long transaction, Sighting sighting)
    {
        var known = Sightings.GetValueOrDefault(transaction);
        return (known & sighting) == sighting ? this : new(Sightings.SetItem(transaction, known | sighting));
    }

    /// <summary>Returns the properties that the sightings of a transaction contradict.</summary>
    public IEnumerable<Violation> Judge(long transaction, string name)
    {
        var seen = Sightings.GetValueOrDefault(transaction);
        if (seen.HasFlag(Sighting.Read) && !seen.HasFlag(Sighting.CommitRequested))
            yield return OnlyCommittedIsRead.Broken(Harm.Misplaced,
                $"a record of {name} was read, although its producer never asked to commit it");
        if (seen.HasFlag(Sighting.Read | Sighting.Skipped))
            yield return AllOrNothing.Broken(Harm.Lost, $"one record of {name} was read, and another was skipped");
        if (seen.HasFlag(Sighting.CommitAcknowledged | Sighting.Skipped))
            yield return CommitsAreComplete.Broken(Harm.Lost,
                $"the commit of {name} was acknowledged, but one of its records was skipped");
    }
}
