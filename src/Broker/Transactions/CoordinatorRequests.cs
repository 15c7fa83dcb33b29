using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Transactions;

/// <summary>Passes the requests that find coordinators, list what they have, or concern transactions to their
/// handlers.</summary>
internal sealed class CoordinatorRequests(BrokerCluster cluster, CoordinatorLookup lookup, GroupApis groups,
    TransactionApis transactions, TransactionHost host) : IRequestHandler
{
    public static readonly ApiKey[] Keys =
    [
        ApiKey.FindCoordinator, ApiKey.ListGroups, ApiKey.InitProducerId, ApiKey.AddPartitionsToTxn,
        ApiKey.AddOffsetsToTxn, ApiKey.EndTxn, ApiKey.WriteTxnMarkers, ApiKey.TxnOffsetCommit,
        ApiKey.DescribeTransactions, ApiKey.ListTransactions,
    ];

    /// <inheritdoc/>
    public async ValueTask<Message?> Handle(Api api, Message request, Caller caller) => request switch
    {
        FindCoordinatorRequest r => await lookup.FindAsync(r, caller.Listener).ConfigureAwait(false),
        ListGroupsRequest r => await groups.ListAsync(r).ConfigureAwait(false),
        InitProducerIdRequest r => await transactions.InitAsync(r, caller.Version).ConfigureAwait(false),
        AddPartitionsToTxnRequest r => await transactions.AddPartitionsAsync(r, caller.Version).ConfigureAwait(false),
        AddOffsetsToTxnRequest r => await transactions.AddOffsetsAsync(r, caller.Version).ConfigureAwait(false),
        EndTxnRequest r => await transactions.EndAsync(r, caller.Version).ConfigureAwait(false),
        WriteTxnMarkersRequest r => await host.Markers.WriteAsync(r).ConfigureAwait(false),
        TxnOffsetCommitRequest r => await groups.CommitAsync(r, caller.Version).ConfigureAwait(false),
        DescribeTransactionsRequest r =>
            TransactionViews.Describe(r, await host.ReportAsync().ConfigureAwait(false), cluster.View),
        ListTransactionsRequest r => TransactionViews.List(r, await host.ReportAsync().ConfigureAwait(false)),
        _ => throw new MalformedRequestException($"{api.Key} isn't a request for a coordinator"),
    };
}
