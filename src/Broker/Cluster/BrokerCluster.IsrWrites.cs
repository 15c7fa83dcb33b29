using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using static Reference.Broker.Cluster.EnsembleTroubles;

namespace Reference.Broker.Cluster;

/// <summary>Writes the ISRs that this broker changes as a leader. The changes that wait at the same time share their
/// checks and one transaction, since a broker that returns joins all its ISRs at once.</summary>
public sealed partial class BrokerCluster
{
    private const int IsrsPerWrite = 250;

    private readonly IsrWriteRules _isrRules = new();
    private readonly Queue<IsrWrite> _unwritten = [];
    private Task _lastIsrWrite = Task.CompletedTask;
    private bool _isWritingIsrs;

    /// <summary>Completes when the ISR writes from before have been answered.</summary>
    private Task EarlierIsrWrites
    {
        get
        {
            lock (_unwritten) return _lastIsrWrite;
        }
    }

    /// <inheritdoc/>
    public Task<int?> WriteIsr(PartitionId partition, WriteIsr order) => WriteIsr(partition, order, TopicUuid.None);

    /// <summary>Like <see cref="WriteIsr(PartitionId, WriteIsr)"/>, but fails if the topic no longer has the given
    /// id.</summary>
    public async Task<int?> WriteIsr(PartitionId partition, WriteIsr order, TopicUuid topicId)
    {
        using var inFlight = Writes.Begin();
        var write = new IsrWrite(partition, order, topicId);
        bool isFirst;
        lock (_unwritten)
        {
            _unwritten.Enqueue(write);
            (isFirst, _isWritingIsrs, _lastIsrWrite) = (!_isWritingIsrs, true, write.Done.Task);
        }
        if (isFirst) Background.Run(WriteAllIsrsAsync());
        return await write.Done.Task.ConfigureAwait(false);
    }

    private async Task WriteAllIsrsAsync()
    {
        while (TakeUnwritten() is { Count: > 0 } writes)
        {
            try
            {
                await CheckAndWriteAsync(_session.Client, writes).ConfigureAwait(false);
            }
            catch (ZooKeeperException e)
            {
                await ReportAsync(e).ConfigureAwait(false);
            }
            foreach (var write in writes) write.Done.SetResult(write.Version);
        }
    }

    private List<IsrWrite> TakeUnwritten()
    {
        lock (_unwritten)
        {
            List<IsrWrite> taken = [];
            while (taken.Count < IsrsPerWrite && _unwritten.TryDequeue(out var next)) taken.Add(next);
            _isWritingIsrs = taken.Count > 0;
            return taken;
        }
    }

    /// <remarks>ZooKeeper can't make a write depend on an id. But each deletion of a topic raises the version of
    /// <c>/brokers/topics</c>, so the write depends on the version from before the id was checked.</remarks>
    [Rule("CTRL-ID-2")]
    private async Task CheckAndWriteAsync(ZooKeeperClient client, List<IsrWrite> writes)
    {
        var topics = client.ExistsAsync(MetadataKey.Topics.Path);
        var isMine = writes.Select(write => write.Topic).Distinct()
            .ToDictionary(topic => topic, topic => PassesAsync(HasId(client, topic.Name, topic.Id)));
        var mayJoin = writes.DistinctBy(write => write.Joiner)
            .ToDictionary(write => write.Joiner, write => PassesAsync(IsJoinerRegistered(client, write.Order)));
        await Task.WhenAll([topics, .. isMine.Values, .. mayJoin.Values]).ConfigureAwait(false);
        if (topics.Result is not { } folder) return;
        IsrWrite[] allowed = [.. writes.Where(write => isMine[write.Topic].Result && mayJoin[write.Joiner].Result)];
        var check = new CheckOperation(MetadataKey.Topics.Path, folder.Version);
        if (allowed.Length > 0) await WriteTogetherAsync(client, check, allowed).ConfigureAwait(false);
    }

    private async Task WriteTogetherAsync(ZooKeeperClient client, CheckOperation check, IsrWrite[] writes)
    {
        ZooKeeperException? failure = null;
        try
        {
            var results = await client.MultiAsync([check, .. writes.Select(OperationOf)]).ConfigureAwait(false);
            for (var at = 0; at < writes.Length; at++) writes[at].Version = results[at + 1].Stat!.Value.Version;
        }
        catch (ZooKeeperException e)
        {
            failure = e;
        }
        switch (_isrRules.After(OutcomeOf(failure), writes.Length))
        {
            case IsrWriteSequel.TellController:
                NotifyIsrChanges(writes.Select(write => write.Partition));
                break;
            case IsrWriteSequel.RepeatEachAlone:
                await Task.WhenAll([.. writes.Select(one => WriteTogetherAsync(client, check, [one]))])
                    .ConfigureAwait(false);
                break;
            case IsrWriteSequel.ReportAndPause:
                await ReportAsync(failure!).ConfigureAwait(false);
                break;
        }
    }

    private static IsrWriteOutcome OutcomeOf(ZooKeeperException? failure) => failure is null ? IsrWriteOutcome.Stored
        : IsConnectionLost(failure) ? IsrWriteOutcome.Unknown
        : failure.Error is ZooKeeperError.BadVersion or ZooKeeperError.NoNode ? IsrWriteOutcome.Outdated
        : IsrWriteOutcome.Denied;

    private SetDataOperation OperationOf(IsrWrite write) => new(MetadataKey.Partition(write.Partition).Path,
        ZnodeDataOf(new PartitionEntry(write.Order.StateOf(Self))), write.Order.ExpectedVersion);

    private async Task<bool> PassesAsync(Task<bool> check)
    {
        try
        {
            return await check.ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            await ReportAsync(e).ConfigureAwait(false);
            return false;
        }
    }

    /// <summary>Tells the operator of a denial, and waits, because the leader will try again at once.</summary>
    private async Task ReportAsync(ZooKeeperException e)
    {
        if (OutcomeOf(e) != IsrWriteOutcome.Denied) return;
        Troubles.Report("change an ISR", e);
        await _clock.TryDelay(RetryMs, _closing).ConfigureAwait(false);
    }

    private static async Task<bool> IsJoinerRegistered(ZooKeeperClient client, WriteIsr order) =>
        order.Joiner == BrokerId.None
        || (await client.ExistsAsync(MetadataKey.Broker(order.Joiner).Path).ConfigureAwait(false))?.Czxid
            == order.JoinerEpoch.Value;

    private sealed class IsrWrite(PartitionId partition, WriteIsr order, TopicUuid topicId)
    {
        public PartitionId Partition => partition;

        public WriteIsr Order => order;

        public (string Name, TopicUuid Id) Topic => (partition.Topic, topicId);

        public (BrokerId Id, BrokerEpoch Epoch) Joiner => (order.Joiner, order.JoinerEpoch);

        /// <summary>The znode's new version, once the write has succeeded.</summary>
        public int? Version { get; set; }

        public TaskCompletionSource<int?> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
