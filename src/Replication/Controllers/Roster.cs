namespace Reference.Replication.Controllers;

/// <summary>The brokers that have ever registered. Unlike a registration, an entry outlasts its broker's session.
/// </summary>
/// <param name="Known">The ids of all these brokers.</param>
/// <param name="Legacy">The brokers that ignore <see cref="MissedDeletion"/> znodes: Apache Kafka's, and our older
/// releases.</param>
internal sealed partial record Roster(BrokerSet Known, BrokerSet Legacy) : IFingerprinted
{
    /// <summary>The brokers that can get new replicas while they are down.</summary>
    public BrokerSet Placeable => Known.Except(Legacy);
}

/// <summary>The content of the znode <c>/brokers/known</c>.</summary>
/// <param name="Roster">The part that the controller needs.</param>
/// <param name="Vouched">The latest broker epoch in which each broker has declared that it isn't legacy.</param>
internal sealed record StoredRoster(Roster Roster, ImmutableSortedDictionary<BrokerId, long> Vouched)
{
    public static readonly StoredRoster Empty = new(new([], []), ImmutableSortedDictionary<BrokerId, long>.Empty);

    /// <summary>The latest broker epoch in which each broker has declared that it knows REPL-FORGET-1 and LOG-RETAIN-5.
    /// Older releases drop these entries when they write the znode, and the running brokers then declare it again.
    /// </summary>
    public ImmutableSortedDictionary<BrokerId, long> Declared { get; init; } =
        ImmutableSortedDictionary<BrokerId, long>.Empty;

    /// <summary>The brokers that have declared that in their latest registration.</summary>
    public BrokerSet UpToDate => BrokerSet.Of(Declared.Intersect(Vouched).Select(one => one.Key)).Except(Roster.Legacy);

    /// <summary>Returns the roster as updated by a registered broker. A broker can clear only its own legacy flag, and
    /// only for its current broker epoch, because it may be downgraded before it registers again.</summary>
    [Rule("CTRL-REG-11")]
    public StoredRoster UpdatedBy(BrokerId me, BrokerEpoch myEpoch, IEnumerable<(BrokerId Id, BrokerEpoch Epoch)> live)
    {
        var unvouched = BrokerSet.Of(live.Where(b => b.Id != me && IsNew(b.Id, b.Epoch)).Select(b => b.Id));
        var (known, legacy) = (Roster.Known.Union(unvouched).Add(me), Roster.Legacy.Union(unvouched));
        StoredRoster next = IsNew(me, myEpoch)
            ? new(new(known, legacy.Remove(me)), Vouched.SetItem(me, myEpoch.Value))
            : new(new(known, legacy), Vouched);
        return next with { Declared = Declared.SetItem(me, Math.Max(myEpoch.Value, Declared.GetValueOrDefault(me))) };
    }

    private bool IsNew(BrokerId id, BrokerEpoch epoch) => !Vouched.TryGetValue(id, out var last) || epoch.Value > last;
}

/// <summary>The broker has read <c>/brokers/known</c>. Until then, the controller knows nothing about offline
/// brokers.</summary>
internal sealed partial record RosterRead(Roster Roster) : Input
{
    /// <inheritdoc/>
    public override string ToString() => $"the brokers {Roster.Known} exist, with the legacy brokers {Roster.Legacy}";
}
