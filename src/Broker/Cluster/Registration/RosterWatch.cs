using System.Text.Json;
using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Blob = Reference.Coordination.Blob;

namespace Reference.Broker.Cluster;

/// <summary>Keeps the registered brokers in the znode of the <see cref="Roster"/>, and reports what it holds.</summary>
[Rule("CTRL-REG-11")]
internal sealed class RosterWatch(BrokerCluster cluster, Action<Roster> report, IClock clock, ILogger log)
{
    private const string Path = "/brokers/known", Purpose = "update the list of known brokers";

    private readonly ZnodeFollower _follower = new(Purpose, clock, log);
    private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The broker epochs in the metadata when the registrations were last read.</summary>
    private BrokerEpoch[] _seen = [];

    /// <summary>Returns after the first read.</summary>
    public Task StartAsync(EnsembleSession session, CancellationToken closing)
    {
        cluster.Background.Run(_follower.RunAsync(session, UpdateAsync, closing));
        cluster.ViewChanged += (before, after, isFirst) =>
        {
            if (isFirst || !EpochsIn(before).SequenceEqual(EpochsIn(after))) _follower.WakeUp();
        };
        return _follower.FirstRead;
    }

    /// <summary>Returns when the registered broker has tried to enter itself.</summary>
    public Task EnterAsync()
    {
        _follower.WakeUp();
        return _entered.Task;
    }

    private static BrokerEpoch[] EpochsIn(ClusterView view) => [.. view.Brokers.Values.Select(broker => broker.Epoch)];

    private async Task<bool> UpdateAsync(ZooKeeperClient client, Action<WatchedEvent> watcher)
    {
        var isRegistered = cluster.SelfEpoch != BrokerEpoch.Unknown;
        try
        {
            while (!await TryUpdateAsync(client, watcher, isRegistered).ConfigureAwait(false)) { }
            return true;
        }
        finally
        {
            if (isRegistered) _entered.TrySetResult();
        }
    }

    /// <summary>Returns false if somebody else has changed the znode meanwhile.</summary>
    private async Task<bool> TryUpdateAsync(ZooKeeperClient client, Action<WatchedEvent> watcher, bool isRegistered)
    {
        try
        {
            var stat = await client.ExistsAsync(Path, watcher).ConfigureAwait(false);
            var stored =
                stat is null ? Roster.Empty : Parse((await client.GetDataAsync(Path).ConfigureAwait(false)).Data);
            report(stored);
            if (!isRegistered) return true;

            var epochs = EpochsIn(cluster.View);
            var others = stored.Known.Contains(cluster.Self) && epochs.SequenceEqual(_seen) ? []
                : await Registrations.ReadAsync(client, cluster.Self).ConfigureAwait(false);
            var next = stored.SeenBy(cluster.Self, [.. others.Select(other => new BrokerId(other.Id))],
                [.. others.Where(other => other.Registration.IsKafka).Select(other => new BrokerId(other.Id))]);
            if (stat is not { } old) await client.CreateAsync(Path, DataOf(next)).ConfigureAwait(false);
            else if (next != stored) await client.SetDataAsync(Path, DataOf(next), old.Version).ConfigureAwait(false);
            _seen = epochs;
            return true;
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NodeExists)
        {
            return false;
        }
    }

    private static Blob DataOf(Roster roster) => Blob.Wrap(ZnodeJson.Json(w =>
    {
        w.WriteNumber("version", 1);
        ZnodeJson.WriteBrokers(w, "brokers", roster.Known);
        ZnodeJson.WriteBrokers(w, "legacy", roster.Legacy);
    }));

    private Roster Parse(Blob data)
    {
        try
        {
            using var json = JsonDocument.Parse(data.Memory);
            return new(BrokersIn("brokers"), BrokersIn("legacy"));

            BrokerSet BrokersIn(string key) =>
                [.. ZnodeJson.Brokers(json.RootElement.GetProperty(key)).Where(broker => broker.Value >= 0)];
        }
        catch (Exception e) when (
            e is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            log.LogWarning("the znode {Path} is no list of brokers, so the running ones write it anew", Path);
            return Roster.Empty;
        }
    }
}
