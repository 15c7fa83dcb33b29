using Reference.Broker.Cluster;
using Reference.Broker.Groups;
using Reference.Broker.Transactions;

namespace Reference.Broker;

/// <summary>Starts the transaction coordinators, and connects them to the partitions and the ports.</summary>
public sealed partial class KafkaBroker
{
    private const int PeerResponseMs = 3000;

    private TransactionHost? _transactions;
    // A marker waits for replication, so verifications have connections of their own.
    private PeerRequests? _markerLinks, _verificationLinks;

    partial void StartCoordinators(RequestDispatch dispatch, TopicCreation topics)
    {
        _markerLinks = new(_cluster!, clock, settings.OffsetsCommitTimeoutMs + (long)PeerResponseMs);
        _verificationLinks = new(_cluster!, clock, PeerResponseMs);
        _transactions =
            new(_groups!, new(_cluster!, _groups!, _markerLinks), GroupClock ?? clock, observers.Transactions.Invoke);
        var lookup = new CoordinatorLookup(_cluster!, topics);
        var apis = new TransactionApis(_cluster!, _transactions, _producerIds!, lookup, _verificationLinks);
        _partitions!.Verifier = apis.VerifyAsync;
        var groups = new GroupApis(settings, _cluster!, _groups!, topics);
        dispatch.Route(
            new CoordinatorRequests(_cluster!, lookup, groups, apis, _transactions), CoordinatorRequests.Keys);
    }

    partial void CloseCoordinators()
    {
        _markerLinks?.Dispose();
        _verificationLinks?.Dispose();
    }
}
