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
    public ImmutableArray<News> Owed { get; private init; } = [];

    /// <summary>The updates that the controller has sent to this broker in a request that is still
    /// unanswered.</summary>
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

    /// <summary>Returns whether the controller has yet to send this broker the command to create the given
    /// partition.</summary>
    public bool AwaitsCreationOf(PartitionId id) => Owed.Any(news =>
        news is { Kind: NewsKind.Role, Order.IsNew: true } && news.Partition == id && !InFlight.Contains(news));
}
