using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The controller's view of a registered broker, and the updates that the controller must still send to this
/// broker.</summary>
internal sealed record KnownBroker(RegisteredBroker Znode)
{
    public BrokerId Id => Znode.Id;

    public bool ReportsLoss => Znode.Registration.ReportsLoss();

    /// <summary>The controller's updates, sent or unsent, that the broker hasn't acknowledged yet.</summary>
    public ImmutableArray<News> Owed { get; private init; } = [];

    /// <summary>The contents of the request to which the broker hasn't responded yet.</summary>
    public ImmutableArray<News> InFlight { get; init; } = [];

    /// <summary>Whether the broker has acknowledged any metadata from this controller.</summary>
    public bool HasMetadata { get; private init; }

    /// <summary>Whether a request to the broker has failed, and the timer for the retry hasn't fired yet.</summary>
    public bool AwaitsRetry { get; init; }

    public KnownBroker Owe(News news) => this with { Owed = Owed.RemoveAll(news.Replaces).Add(news) };

    public KnownBroker Acknowledge() => this with
    {
        Owed = Owed.RemoveAll(InFlight.Contains),
        InFlight = [],
        HasMetadata = HasMetadata || InFlight[0].Kind == NewsKind.Metadata,
    };

    public bool LacksNewsOf(string topic) => Owed.Any(news => news.Partition?.Topic == topic);

    /// <summary>Returns whether an unsent command for this broker says that the partition is new.</summary>
    public bool AwaitsCreationOf(PartitionId id) => Owed.Any(news =>
        news is { Kind: NewsKind.Role, Order.IsNew: true } && news.Partition == id && !InFlight.Contains(news));
}
