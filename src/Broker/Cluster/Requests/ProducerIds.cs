using System.Diagnostics.CodeAnalysis;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Controllers;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Gives each idempotent producer a unique id. For this purpose, the broker reserves a thousand ids at a time
/// in ZooKeeper.</summary>
/// <remarks>The reservation is in the znode <c>/latest_producer_id_block</c>, as in Kafka 2.x.</remarks>
public sealed class ProducerIds(BrokerCluster cluster) : IDisposable
{
    private static readonly MetadataKey Key = MetadataKey.ProducerIds;

    [SuppressMessage("Usage", "CA2213", Justification = "See Dispose.")]
    private readonly SemaphoreSlim _gate = new(1);
    private readonly ProducerIdAllocator _allocator = new(ReservedIds.BlockSize);
    private ProducerIdBlock _block;

    /// <summary>
    /// Handles InitProducerId for a producer without a transactional id. A transactional producer must ask its
    /// transaction coordinator instead.
    /// </summary>
    public async Task<InitProducerIdResponse> AnswerAsync(InitProducerIdRequest request)
    {
        if (request.TransactionalId is { } name)
            return new() { Error = name.Length == 0 ? ErrorCode.InvalidRequest : ErrorCode.NotCoordinator };
        return await NextAsync().ConfigureAwait(false) is { } id
            ? new() { ProducerId = id, ProducerEpoch = 0 }
            : new() { Error = ErrorCode.CoordinatorNotAvailable };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The semaphore has no handle to free, and requests that are under way when the broker stops still use it.
    }

    /// <summary>
    /// Returns an unused producer id, or null if this broker is closing or ZooKeeper denies the reservation.
    /// </summary>
    internal async Task<long?> NextAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            for (ProducerIdInput input = new ProducerIdWanted(); ;)
            {
                var step = _allocator.Take(_block, input);
                _block = step.State;
                if (step.Effects[0] is GiveProducerId given) return given.Id;
                input = await cluster.Retry(client => step.Effects[0] is WriteReservation write
                    ? WriteAsync(client, write)
                    : ReadAsync(client)).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            cluster.Troubles.Report("reserve producer ids", e);
            return null;
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<ProducerIdInput> ReadAsync(ZooKeeperClient client)
    {
        var (data, stat) = await client.GetDataAsync(Key.Path).ConfigureAwait(false);
        return new ReservationRead(((ReservedIds)ZnodeJson.Read(Key, data.Memory, stat.Version)).Last, stat.Version)
        {
            MsSinceLastReservation =
                MayBeRestored(stat, client.LastZxid) ? Math.Abs(cluster.Clock.WallMs - stat.MtimeMs) : 0,
        };
    }

    /// <summary>A restored ensemble elects a leader, whose epoch is the upper half of each zxid. A standalone Apache
    /// ZooKeeper stays in epoch 0, so there only a new registration of this broker hints at a restore.</summary>
    [Rule("REPL-IDEM-10")]
    private bool MayBeRestored(Stat reservation, long lastZxid) => lastZxid >> 32 > 0
        ? reservation.Mzxid >> 32 < lastZxid >> 32
        : reservation.Version > 0 && reservation.Mzxid < cluster.SelfEpoch.Value;

    /// <summary>
    /// Writes a reservation. If the response is lost, the write is retried, and fails with a version conflict if the
    /// first attempt has succeeded.
    /// </summary>
    private async Task<ProducerIdInput> WriteAsync(ZooKeeperClient client, WriteReservation write)
    {
        try
        {
            var block = ZnodeJson.Write(new ReservedIds(cluster.Self, write.FirstId, write.LastId), wallMs: 0);
            await client.SetDataAsync(Key.Path, Blob.Wrap(block), write.Version).ConfigureAwait(false);
            return new ReservationWritten(write.FirstId, write.LastId);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
        {
            return new ReservationFailed(write.FirstId, write.LastId);
        }
    }
}
