using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Blob = Reference.Coordination.Blob;

namespace Reference.Broker.Cluster;

/// <summary>Adds registered brokers to the znode <c>/brokers/known</c>, and reports its content as a
/// <see cref="Roster"/>.</summary>
[Rule("CTRL-REG-11")]
internal sealed class KnownBrokersWatch(BrokerCluster cluster, Action<Roster> report, IClock clock, ILogger log)
{
    private const string Path = "/brokers/known", Purpose = "update the list of known brokers";
    private const string DeclaredKey = "forgetting_epochs";

    private readonly ZnodeWatchLoop _watchLoop = new(Purpose, clock, log);
    private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The brokers in the controller's latest metadata.</summary>
    private volatile (BrokerId, BrokerEpoch)[] _live = [];

    /// <summary>Starts watching <c>/brokers/known</c>. The task completes after the first read.</summary>
    public Task StartAsync(EnsembleSession session, CancellationToken closing)
    {
        cluster.Background.Run(_watchLoop.RunAsync(session, UpdateAsync, closing));
        cluster.ViewChanged += (_, view, mayHaveMissedDeletion) =>
        {
            var before = _live;
            _live = [.. view.Brokers.Where(b => b.Key >= 0).Select(b => (new BrokerId(b.Key), b.Value.Epoch))];
            if (mayHaveMissedDeletion || !Enumerable.SequenceEqual(before, _live)) _watchLoop.WakeUp();
        };
        return _watchLoop.FirstRead;
    }

    /// <summary>Completes once this broker, after registering, has tried to add itself to
    /// <c>/brokers/known</c>.</summary>
    public Task EnterAsync()
    {
        _watchLoop.WakeUp();
        return _entered.Task;
    }

    private async Task<bool> UpdateAsync(ZooKeeperClient client, Action<WatchedEvent> watcher)
    {
        var epoch = cluster.SelfEpoch;
        try
        {
            while (!await TryUpdateAsync(client, watcher, epoch).ConfigureAwait(false)) { }
            return true;
        }
        finally
        {
            if (epoch != BrokerEpoch.Unknown) _entered.TrySetResult();
        }
    }

    /// <summary>Reads the roster, reports it, and writes it back with any new brokers. Returns false if another broker
    /// has changed the znode meanwhile.</summary>
    private async Task<bool> TryUpdateAsync(ZooKeeperClient client, Action<WatchedEvent> watcher, BrokerEpoch epoch)
    {
        try
        {
            var stat = await client.ExistsAsync(Path, watcher).ConfigureAwait(false);
            var stored = stat is null ? null
                : Parse((await client.GetDataAsync(Path).ConfigureAwait(false)).Data, log);
            var next = stored ?? StoredRoster.Empty;
            if (epoch != BrokerEpoch.Unknown) next = next.UpdatedBy(cluster.Self, epoch, _live);
            // Report before writing, in case an ACL denies the write. Skip this if no valid list has ever been stored.
            if (stored is not null) Report(next);
            if (epoch == BrokerEpoch.Unknown || next == stored) return true;

            if (stat is not { } old) await client.CreateAsync(Path, DataOf(next)).ConfigureAwait(false);
            else await client.SetDataAsync(Path, DataOf(next), old.Version).ConfigureAwait(false);
            Report(next);
            return true;
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NodeExists)
        {
            return false;
        }
    }

    private void Report(StoredRoster stored)
    {
        cluster.UpToDate = stored.UpToDate;
        report(cluster.Roster = stored.Roster);
    }

    private static Blob DataOf(StoredRoster stored) => Blob.Wrap(ZnodeJson.Json(w =>
    {
        w.WriteNumber("version", 1);
        ZnodeJson.WriteBrokers(w, "brokers", stored.Roster.Known);
        ZnodeJson.WriteBrokers(w, "legacy", stored.Roster.Legacy);
        WriteEpochs("vouched_epochs", stored.Vouched);
        WriteEpochs(DeclaredKey, stored.Declared);

        void WriteEpochs(string key, ImmutableSortedDictionary<BrokerId, long> epochs)
        {
            w.WriteStartObject(key);
            foreach (var (id, epoch) in epochs) w.WriteNumber(id.Value.ToString(CultureInfo.InvariantCulture), epoch);
            w.WriteEndObject();
        }
    }));

    private static StoredRoster? Parse(Blob data, ILogger log)
    {
        try
        {
            using var json = JsonDocument.Parse(data.Memory);
            var vouched = EpochsIn(json.RootElement.GetProperty("vouched_epochs"));
            var stored = new StoredRoster(new(BrokersIn("brokers"), BrokersIn("legacy")), vouched);
            return json.RootElement.TryGetProperty(DeclaredKey, out var declared)
                ? stored with { Declared = EpochsIn(declared) }
                : stored;

            static ImmutableSortedDictionary<BrokerId, long> EpochsIn(JsonElement epochs) =>
                epochs.EnumerateObject().ToImmutableSortedDictionary(
                    one => new BrokerId(int.Parse(one.Name, CultureInfo.InvariantCulture)),
                    one => one.Value.GetInt64());

            BrokerSet BrokersIn(string key) =>
                [.. ZnodeJson.Brokers(json.RootElement.GetProperty(key)).Where(broker => broker.Value >= 0)];
        }
        catch (Exception e) when (
            e is JsonException or FormatException or KeyNotFoundException or InvalidOperationException
                or OverflowException or ArgumentException)
        {
            log.LogWarning("the znode {Path} is malformed, and will be rebuilt from the registered brokers", Path);
            return null;
        }
    }
}
