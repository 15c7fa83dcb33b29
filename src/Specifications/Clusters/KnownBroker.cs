using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The controller's view of a registered broker, and the updates that the controller must still send to this
/// broker.</summary>
internal sealed record KnownBroker(RegisteredBroker Znode)
{
    public BrokerId Id => Znode.Id;

    public bool ReportsLoss => Znode.Registration.ReportsLoss();

    /// <summary>The updates that the controller must still deliver to this broker. An update stays in the list until
    /// the broker acknowledges it.</summary>
    public ImmutableArray<BrokerUpdate> Outbox { get; private init; } = [];

    /// <summary>The updates that the controller has sent to this broker in a request that is still
    /// unanswered.</summary>
    public ImmutableArray<BrokerUpdate> InFlight { get; init; } = [];

    /// <summary>Whether the broker has acknowledged any metadata from this controller.</summary>
    public bool HasMetadata { get; private init; }

    /// <summary>Whether a request to the broker has failed, and the timer for the retry hasn't fired yet.</summary>
    public bool AwaitsRetry { get; init; }

    public KnownBroker Enqueue(BrokerUpdate item) => this with { Outbox = Outbox.RemoveAll(item.Replaces).Add(item) };

    public KnownBroker AfterAck() => this with
    {
        Outbox = Outbox.RemoveAll(InFlight.Contains),
        InFlight = [],
        HasMetadata = HasMetadata || InFlight[0].Kind == UpdateKind.Metadata,
    };

    public bool LacksUpdateOf(string topic) => Outbox.Any(item => item.Partition?.Topic == topic);

    /// <summary>Returns whether the controller has yet to send this broker the command to create the given
    /// partition.</summary>
    public bool AwaitsCreationOf(PartitionId id) => Outbox.Any(item =>
        item is { Kind: UpdateKind.Role, Order.IsNew: true } && item.Partition == id && !InFlight.Contains(item));
}
