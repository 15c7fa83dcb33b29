using Reference.Broker.Cluster;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Transactions;

/// <summary>Aborts the hanging transactions of the partitions that this broker leads, and answers the questions of
/// other leaders that do the same.</summary>
[Rule("TXN-HANG-1")]
internal sealed class HangingTransactionSweep(
    BrokerCluster cluster, HostedPartitions partitions, TransactionHost coordinators, PeerRequests peers)
{
    /// <summary>Belongs to the partitions' event loop. A log that waits for its disk adds its part for the next look.
    /// </summary>
    private readonly List<OpenPart> _seen = [];

    public async Task RunAsync(IClock clock, CancellationToken closing)
    {
        HashSet<OpenPart> before = [];
        while (await clock.TryDelay(partitions.Settings.TransactionTimeoutCheckIntervalMs, closing)
            .ConfigureAwait(false))
        {
            var now = await partitions.Ask(Look).ConfigureAwait(false);
            var suspects = HangingTransactions.Suspects(before, now);
            before = [.. now];
            if (suspects is not []) await AbortHangingAsync(suspects).ConfigureAwait(false);
        }
    }

    public async Task<WriteTxnMarkersResponse> AnswerAsync(OwedMarkersQuestion question)
    {
        var report = await coordinators.ReportAsync().ConfigureAwait(false);
        var known = report.All.Select(one => one.Transaction).Where(t => !t.Partitions.IsEmpty)
            .ToLookup(t => t.Producer.Id);
        var owed = question.Transactions.Index().Where(one => known[one.Item.ProducerId].Any(t => Owes(t, one.Item)));
        var active = report.Coordinators.Where(one => question.Confirms && one.Value.Unavailable is null).ToList();
        var leads = await Task.WhenAll([.. active.Select(one =>
            partitions.Remote.StillLeadsAsync(LogOf(one.Key), new(one.Value.Epoch)))]).ConfigureAwait(false);
        return new()
        {
            Answer = new()
            {
                Owed = [.. owed.Select(one => one.Index)],
                Logs = [.. active.Where((_, at) => leads[at] is true).Select(one => one.Key)],
            },
        };

        static bool Owes(Transaction t, UnmarkedTransaction open) => HangingTransactions.OwesMarker(
            t, new(open.ProducerId, open.ProducerEpoch), new(open.Topic, open.Partition));
    }

    private static PartitionId LogOf(int index) => new(InternalTopics.TransactionState, index);

    private OpenPart[] Look()
    {
        foreach (var partition in partitions.Lookup.All)
            if (partition is { State.Lead: not null, IsStalled: false, Transactions.Open.IsEmpty: false })
                partition.WhenReady(() => _seen.AddRange(partition.OpenTransactions()));
        OpenPart[] seen = [.. _seen.Distinct()];
        _seen.Clear();
        return seen;
    }

    /// <summary>The first question settles a long transaction without any request to the ensemble.</summary>
    private async Task AbortHangingAsync(OpenPart[] suspects)
    {
        var view = cluster.View;
        var logs = view.Topics.GetValueOrDefault(InternalTopics.TransactionState)?.Count ?? 0;
        int[] brokers =
            [.. Enumerable.Range(0, logs).Select(log => CoordinatorLookup.LeaderOf(view, LogOf(log)) ?? -1).Distinct()];
        if (brokers.Contains(-1)) return;
        suspects = HangingTransactions.Unclaimed(
            suspects, await AskAsync(brokers, suspects, confirms: false).ConfigureAwait(false));
        if (suspects is [] || !await IsMissingAsync(LogOf(logs)).ConfigureAwait(false)) return;

        var hanging = HangingTransactions.Hanging(
            suspects, await AskAsync(brokers, suspects, confirms: true).ConfigureAwait(false), logs);
        var results = await coordinators.Markers
            .AppendAsync(hanging.Select(open => (open.Partition, HangingTransactions.AbortOf(open))))
            .ConfigureAwait(false);
        foreach (var open in hanging.Where((_, at) => results[at] == ErrorCode.None))
            partitions.LogWarning($"{open.Partition}: aborted a hanging transaction of {open.Producer}, whose last "
                + $"record has the offset {open.LastOffset}, because no coordinator knows it");
    }

    /// <summary>This broker's metadata may lack a log, so the ensemble decides.</summary>
    private async Task<bool> IsMissingAsync(PartitionId log)
    {
        try
        {
            return await cluster.ReadLatest(client => client.ExistsAsync(MetadataKey.Partition(log).Path))
                .ConfigureAwait(false) is null;
        }
        catch (ZooKeeperException e)
        {
            cluster.Troubles.Report("count the transaction coordinators", e);
            return false;
        }
    }

    private async Task<CoordinatorsAnswer[]> AskAsync(int[] brokers, OpenPart[] suspects, bool confirms)
    {
        OwedMarkersQuestion question = new()
        {
            Confirms = confirms,
            Transactions = Array.ConvertAll(suspects, open => new UnmarkedTransaction
            {
                Topic = open.Partition.Topic,
                Partition = open.Partition.Partition,
                ProducerId = open.Producer.Id,
                ProducerEpoch = open.Producer.Epoch,
            }),
        };
        var answers = await Task.WhenAll([.. brokers.Select(broker => AskAsync(broker, question))])
            .ConfigureAwait(false);
        return [.. answers.OfType<OwedMarkersAnswer>().Select(one => new CoordinatorsAnswer(one.Owed, one.Logs))];
    }

    private async Task<OwedMarkersAnswer?> AskAsync(int broker, OwedMarkersQuestion question) =>
        (broker == cluster.Self.Value
            ? await AnswerAsync(question).ConfigureAwait(false)
            : await peers.AskAsync(broker, to => to.Send(Apis.WriteTxnMarkers, new() { Question = question }))
                .ConfigureAwait(false))?.Answer;
}
