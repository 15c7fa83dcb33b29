using Reference.Broker.Cluster;
using Reference.Broker.Partitions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;

namespace Reference.Broker;

/// <summary>Makes up, with the ensemble's help, for what Kafka's controller leaves out. It gets one request at a time,
/// and only those that the broker obeys.</summary>
internal sealed class KafkaOrders(BrokerCluster cluster, HostedPartitions? partitions)
{
    /// <summary>The registration that is known to report no loss of records.</summary>
    private BrokerEpoch _clean = BrokerEpoch.Unknown;

    [Rule("CTRL-MIX-10")]
    public async Task AddBrokerEpochsAsync(UpdateMetadataRequest request)
    {
        var paths = request.LiveBrokers.Select(broker => MetadataKey.Broker(new(broker.Id)).Path);
        var stats = await cluster.Insist("read the broker epochs", _ => cluster.ReadLatest(client =>
            Task.WhenAll([.. paths.Select(path => client.ExistsAsync(path))]))).ConfigureAwait(false);
        foreach (var (broker, stat) in request.LiveBrokers.Zip(stats))
            broker.BrokerEpoch = stat?.Czxid ?? BrokerEpoch.Unknown.Value;
    }

    /// <summary>A leader must know an ELR to empty it.</summary>
    [Rule("CTRL-MIX-14")]
    public Task AddElrsAsync(LeaderAndIsrRequest request) => Task.WhenAll(
    [
        .. from topic in request.Topics
           from order in topic.Partitions
           where order.Isr.Length < order.Replicas.Length && order.Leader == cluster.Self.Value
           select AddElrAsync(topic, order),
    ]);

    /// <summary>Takes each partition that no longer counts on lost records out of the registration's report.
    /// </summary>
    [Rule("CTRL-MIX-15")]
    public async Task WithdrawReportAsync()
    {
        if (partitions is null || _clean == cluster.SelfEpoch) return;
        try
        {
            _clean = await cluster.Retry(client => WithdrawAsync(client, partitions)).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.NoNode or ZooKeeperError.BadVersion)
        {
            // The registration has ended, or a controller of ours has removed the report.
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            cluster.Troubles.Report("withdraw its report of lost records", e);
        }
    }

    private async Task AddElrAsync(LeaderAndIsrTopic topic, LeaderAndIsrPartition order)
    {
        var stored = await cluster.ReadState(new(topic.Name, order.Index)).ConfigureAwait(false);
        if (stored?.LeaderEpoch.Value == order.LeaderEpoch)
            order.Elr = [.. stored.Elr.Select(broker => broker.Value).Except(order.Isr)];
    }

    /// <summary>Returns the registration's epoch, or <see cref="BrokerEpoch.Unknown"/> if its report stays.</summary>
    private async Task<BrokerEpoch> WithdrawAsync(ZooKeeperClient client, HostedPartitions hosted)
    {
        var key = MetadataKey.Broker(cluster.Self);
        var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
        var (own, epoch) = ((BrokerRegistration)ZnodeJson.Read(key, data.Memory, 0), new BrokerEpoch(stat.Czxid));
        if (own.ReportsNoLoss || epoch != cluster.SelfEpoch) return epoch;

        var assigned = await cluster.ReadAssigned().ConfigureAwait(false);
        var reported = await hosted.Ask(() => assigned.Where(id => !own.TailKept || own.Lost.Contains(id))
            .Select(id => (Id: id, State: hosted.Find(id)?.State ?? WithoutLog(id))).ToList()).ConfigureAwait(false);
        var kept = await Task.WhenAll([.. reported.Select(IsKeptAsync)]).ConfigureAwait(false);
        var open = reported.Where((_, i) => kept[i]).Select(replica => replica.Id).ToHashSet();

        var rest = open.Count == 0
            ? own with { TailKept = true, Lost = LostLogs.None, ClearedFor = epoch }
            : own with { Lost = new([.. own.Lost.Partitions.Where(open.Contains)]) };
        if (open.Count == 0 || rest.Lost.Partitions.Length < own.Lost.Partitions.Length)
            await client.SetDataAsync(key.Path, Blob.Wrap(ZnodeJson.Write(rest, 0)), stat.Version)
                .ConfigureAwait(false);
        return open.Count == 0 ? epoch : BrokerEpoch.Unknown;

        ReplicaState WithoutLog(PartitionId id) =>
            hosted.Replica.Recover(ReplicaLog.Empty, new(1), cleanly: true, isIncomplete: own.Lost.Contains(id));

        // The first question saves a read.
        async Task<bool> IsKeptAsync((PartitionId Id, ReplicaState State) of) =>
            hosted.Replica.KeepsReport(of.State, [])
            || hosted.Replica.KeepsReport(of.State, (await cluster.ReadState(of.Id).ConfigureAwait(false))?.Elr ?? []);
    }
}
