using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;
using static Reference.Broker.Cluster.EnsembleTroubles;

namespace Reference.Broker.Cluster;

/// <summary>The watches and reads of a state machine, and what stands in for znodes that can't be read.</summary>
public sealed partial class MetadataZnodes
{
    private const int InvalidPauseMs = 100;

    /// <summary>With these settings the controller holds no unclean election, and counts on no replica that leaves the
    /// ISR. That is safe whatever the real settings are.</summary>
    private static readonly TopicOverrides Cautious = new(TopicOverrides.None.Values
        .Add(Replication.Controllers.TopicConfigs.MinInsyncReplicas, "1")
        .Add(Replication.Controllers.TopicConfigs.UncleanLeaderElection, "false"));

    private readonly GuardedWatches _watches = new(clock);

    /// <summary>Fires for a znode that couldn't be read, so that the state machine reads it again.</summary>
    private readonly Alarms<MetadataKey> _rereads = new(clock, changed);

    /// <summary>Returns whether the controller can go on without a znode's data.</summary>
    private static bool IsDispensable(MetadataKey key) =>
        key.Kind is MetadataKind.TopicSettings or MetadataKind.IsrChange or MetadataKind.PreferredElection
            or MetadataKind.Reassignments or MetadataKind.ProducerIds;

    private async Task<Input?> WatchAll(ZooKeeperClient client, ImmutableArray<MetadataKey> keys)
    {
        await Task.WhenAll([.. keys.Select(key => Watch(client, key))]).ConfigureAwait(false);
        return null;
    }

    private async Task Watch(ZooKeeperClient client, MetadataKey key)
    {
        try
        {
            await _watches.SetAsync(client, key.Path, key.IsFolder, () => changed(key)).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (IsDenial(e) && IsDispensable(key))
        {
            _rereads.Set(key, RetryMs);
        }
    }

    private static async Task<Input?> ListAll(ZooKeeperClient client, MetadataKey folder)
    {
        try
        {
            return new Listed(folder, await client.GetChildrenAsync(folder.Path).ConfigureAwait(false));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return new Listed(folder, []);
        }
    }

    /// <summary>The outer task completes when all reads are sent, and the inner one when they are answered.</summary>
    private async ValueTask<Task<Input?>> BeginReading(ZooKeeperClient client, ImmutableArray<MetadataKey> keys)
    {
        var reads = new List<Task<MetadataEntry>>(keys.Length);
        foreach (var key in keys)
        {
            if (reads.Count >= OperationsAhead && reads.Count % (OperationsAhead / 2) == 0)
            {
                var earlier = reads[^(OperationsAhead / 2)];
                await Task.WhenAny([earlier]).ConfigureAwait(false);
                if (earlier.IsFaulted) break;
            }
            reads.Add(ReadOne(client, key));
        }
        return AllAsync();

        async Task<Input?> AllAsync() => new Found([.. await Task.WhenAll(reads.ToArray()).ConfigureAwait(false)]);
    }

    private async Task<MetadataEntry> ReadOne(ZooKeeperClient client, MetadataKey key)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
            if (Parse(key, data.Memory, stat.Version) is { } value)
                return new(key, new(value, stat.Version, stat.Czxid, stat.EphemeralOwner, stat.Mzxid)
                {
                    CreatedMs = key.Kind == MetadataKind.Topic ? stat.CtimeMs : 0,
                });
            // The controller will try to create this znode, fail, and read it again.
            if (key.Kind == MetadataKind.Partition) await clock.Delay(InvalidPauseMs, default).ConfigureAwait(false);
            return new(key, null);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return new(key, null);
        }
        catch (ZooKeeperException e) when (IsDenial(e) && IsDispensable(key))
        {
            Troubles.Report(Purpose, e);
            _rereads.Set(key, RetryMs);
            return new(key, StandInFor(key) is { } value ? new(value, 0, 0, 0) : null);
        }
    }

    /// <summary>Parses the data of a znode. For invalid data, returns what stands in for it.</summary>
    /// <remarks>If the znodes of the election or the cluster id counted as missing, each broker would try again and
    /// again to create them. So an invalid controller epoch counts as the highest possible one, and the read of the
    /// others fails.</remarks>
    private MetadataValue? Parse(MetadataKey key, ReadOnlyMemory<byte> data, int version)
    {
        try
        {
            return ZnodeJson.Read(key, data, version);
        }
        catch (InvalidDataException) when (key == MetadataKey.ControllerEpoch)
        {
            return ControllerEpochZnode.Max;
        }
        catch (InvalidDataException e) when (key.Kind is not (MetadataKind.Controller or MetadataKind.Cluster))
        {
            if (key.Kind == MetadataKind.Partition) Troubles.Report("elect a leader", e);
            else Troubles.Log($"{e.Message.TrimEnd('.')}. The controller goes on without this data");
            // An invalid request counts as empty, so that the controller deletes it, and the operator can try again.
            return key == MetadataKey.Reassignments ? new TargetList([]) : StandInFor(key);
        }
    }

    /// <summary>Returns the value that replaces a znode's unreadable data, or null if the znode counts as missing. An
    /// unreadable notification counts as empty, so that the controller deletes it.</summary>
    private static MetadataValue? StandInFor(MetadataKey key) => key.Kind switch
    {
        MetadataKind.TopicSettings => Cautious,
        MetadataKind.IsrChange => new PartitionList([]),
        _ => null,
    };
}
