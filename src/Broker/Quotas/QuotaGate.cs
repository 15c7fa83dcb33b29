using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Replication.Quotas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Quotas;

/// <summary>Charges clients for their bytes and for the time of their requests, and makes them wait when they are
/// beyond a quota.</summary>
internal sealed class QuotaGate(IRequestHandler inner, QuotaAccounts accounts, IClock clock) : IRequestHandler
{
    /// <summary>Stands for the work on sockets and event loops, which serve many clients at once.</summary>
    private const int SharedWorkUs = 50;

    private const double MicrosecondsPerPercent = 10_000;

    /// <summary>A consumer that is barely beyond its quota would otherwise ask again at once, until a window
    /// ends.</summary>
    private const int MinFetchWaitMs = 100;

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
        accounts.Table.Rates.IsEmpty || IsBetweenBrokers(request, caller.Version)
            ? inner.Handle(api, request, caller)
            : MeterAsync(api, request, caller);

    [Rule("SEC-QUOTA-3")]
    private static bool IsBetweenBrokers(Message request, short version) => request switch
    {
        FetchRequest fetch => (fetch.Replica?.ReplicaId ?? fetch.ReplicaId) >= 0,
        OffsetForLeaderEpochRequest epochs => epochs.ReplicaId >= 0,
        AddPartitionsToTxnRequest => version >= 4,
        ApiVersionsRequest or LeaderAndIsrRequest or StopReplicaRequest or UpdateMetadataRequest
            or ControlledShutdownRequest or WriteTxnMarkersRequest or AlterPartitionRequest
            or AllocateProducerIdsRequest => true,
        _ => false,
    };

    /// <remarks>Whatever is known is charged before the first await, so that the connection pauses before it begins its
    /// next request.</remarks>
    [Rule("SEC-QUOTA-3")]
    private async ValueTask<Message?> MeterAsync(Api api, Message request, Caller caller)
    {
        var startUs = clock.NowUs;
        var fetching = request is FetchRequest ? accounts.QuotaOf(QuotaKind.FetchedBytes, caller) : null;
        var waitMs = request switch
        {
            ProduceRequest => Charge(QuotaKind.ProducedBytes, caller.RequestBytes, caller, int.MaxValue),
            FetchRequest fetch when fetching is { } quota => Limit(fetch, quota, caller),
            _ => 0,
        };
        var pending = inner.Handle(api, request, caller with { IsThrottled = waitMs > 0 });
        var percent = (clock.NowUs - startUs + SharedWorkUs) / MicrosecondsPerPercent;
        waitMs = Math.Max(waitMs, Charge(QuotaKind.RequestTime, percent, caller, accounts.Settings.OfClients.Ms));

        var response = await pending.ConfigureAwait(false);
        if (fetching is { } charged && response is FetchResponse records)
            accounts.Charge(QuotaKind.FetchedBytes, charged,
                records.Topics.Sum(topic => topic.Partitions.Sum(partition => (long)partition.Records.Length)));
        if (response is not null) api.Throttle(response, waitMs);
        return response;
    }

    /// <summary>Shrinks a fetch to what is left of its quota. Returns how long the consumer must wait if nothing
    /// is.</summary>
    [Rule("SEC-QUOTA-4")]
    private int Limit(FetchRequest fetch, Quota quota, in Caller caller)
    {
        if (accounts.Room(QuotaKind.FetchedBytes, quota) is > 0 and var room)
        {
            fetch.MaxBytes = (int)Math.Min(fetch.MaxBytes, Math.Ceiling(room));
            return 0;
        }
        fetch.MaxWaitMs = 0;
        var waitMs = Math.Max(accounts.Charge(QuotaKind.FetchedBytes, quota, 0), MinFetchWaitMs);
        return accounts.Pause(QuotaKind.FetchedBytes, quota, caller, waitMs);
    }

    private int Charge(QuotaKind kind, double amount, in Caller caller, long maxWaitMs) =>
        accounts.QuotaOf(kind, caller) is { } quota
            ? accounts.Pause(kind, quota, caller, (int)Math.Min(accounts.Charge(kind, quota, amount), maxWaitMs))
            : 0;
}
