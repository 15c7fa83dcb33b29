namespace Reference.Replication.Controllers;

/// <summary>The brokers that have ever registered. Unlike a registration, an entry outlasts its broker's session.
/// </summary>
/// <param name="Known">All of them.</param>
/// <param name="Legacy">Those that don't look for a <see cref="MissedDeletion"/>: Kafka's, and our older releases'.
/// </param>
internal sealed partial record Roster(BrokerSet Known, BrokerSet Legacy) : IFingerprinted
{
    public static readonly Roster Empty = new([], []);

    /// <summary>Returns the roster that a registered broker stores. Each can vouch only for itself, so the others
    /// enter as legacy brokers until they do that.</summary>
    [Rule("CTRL-REG-11")]
    public Roster SeenBy(BrokerId me, BrokerSet registered, BrokerSet ofKafka) =>
        new(Known.Union(registered).Add(me), Legacy.Union(registered.Except(Known)).Union(ofKafka).Remove(me));
}

/// <summary>The host has read the roster. Before that, the controller knows nothing about brokers that are down.
/// </summary>
internal sealed partial record RosterRead(Roster Roster) : Input
{
    /// <inheritdoc/>
    public override string ToString() => $"the brokers {Roster.Known} exist, with the legacy brokers {Roster.Legacy}";
}
