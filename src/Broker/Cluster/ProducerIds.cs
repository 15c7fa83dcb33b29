using System.Globalization;
using System.Text;
using System.Text.Json;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Gives each idempotent producer a unique id. For this purpose, the broker reserves a thousand ids at a time
/// in ZooKeeper.</summary>
/// <remarks>The reservation is in the znode <c>/latest_producer_id_block</c>, as in Kafka 2.x.</remarks>
public sealed class ProducerIds(BrokerCluster cluster) : IDisposable
{
    private const string Path = "/latest_producer_id_block";
    private const int BlockSize = 1000;

    private readonly SemaphoreSlim _gate = new(1);
    private readonly ProducerIdAllocator _allocator = new(BlockSize);
    private ProducerIdBlock _block;

    /// <summary>Handles the InitProducerId request of a producer without transactions. One that has a transactional id
    /// must ask its coordinator.</summary>
    public async Task<InitProducerIdResponse> AnswerAsync(InitProducerIdRequest request)
    {
        if (request.TransactionalId is { } name)
            return new() { Error = name.Length == 0 ? ErrorCode.InvalidRequest : ErrorCode.NotCoordinator };
        return await NextAsync().ConfigureAwait(false) is { } id
            ? new() { ProducerId = id, ProducerEpoch = 0 }
            : new() { Error = ErrorCode.CoordinatorNotAvailable };
    }

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    /// <summary>Returns an id that nobody has, or null if this broker is closing or may not reserve any.</summary>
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

    private static async Task<ProducerIdInput> ReadAsync(ZooKeeperClient client)
    {
        var (data, stat) = await client.GetDataAsync(Path).ConfigureAwait(false);
        return new ReservationRead(EndOf(data.Memory), stat.Version);
    }

    /// <summary>If the response is lost, the write is repeated. It then fails if the first one has succeeded.</summary>
    private async Task<ProducerIdInput> WriteAsync(ZooKeeperClient client, WriteReservation write)
    {
        try
        {
            await client.SetDataAsync(Path, Blob.Wrap(Block(write)), write.Version).ConfigureAwait(false);
            return new ReservationWritten(write.FirstId, write.LastId);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
        {
            return new ReservationFailed(write.FirstId, write.LastId);
        }
    }

    private byte[] Block(WriteReservation write) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture,
        $$"""{"version":1,"broker":{{cluster.Self.Value}}"""
        + $$""","block_start":"{{write.FirstId}}","block_end":"{{write.LastId}}"}"""));

    private static long EndOf(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length == 0) return -1;
        try
        {
            var end = JsonDocument.Parse(bytes).RootElement.GetProperty("block_end").GetString() ?? "";
            return long.Parse(end, NumberStyles.None, CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (
            e is JsonException or FormatException or OverflowException or KeyNotFoundException
                or InvalidOperationException)
        {
            throw new InvalidDataException(
                $"{Path} of the ensemble contains data that no broker writes: {e.Message}", e);
        }
    }
}
