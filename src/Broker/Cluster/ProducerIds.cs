using System.Globalization;
using System.Text;
using System.Text.Json;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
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
    private long _next;
    private long _end = -1;     // the last id of the reserved block; no id is left if it is lower than _next

    /// <summary>Handles an InitProducerId request, which asks for a new producer id. A transactional producer gets an
    /// error, because transactions aren't supported.</summary>
    public async Task<InitProducerIdResponse> AnswerAsync(InitProducerIdRequest request)
    {
        if (request.TransactionalId is { } id)
            return new() { Error = id.Length == 0 ? ErrorCode.InvalidRequest : ErrorCode.UnsupportedVersion };
        try
        {
            return new() { ProducerId = await NextAsync().ConfigureAwait(false), ProducerEpoch = 0 };
        }
        catch (OperationCanceledException)
        {
            // This broker is closing, so the producer must ask another one.
            return new() { Error = ErrorCode.CoordinatorNotAvailable };
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            cluster.Troubles.Report("reserve producer ids", e);
            return new() { Error = ErrorCode.CoordinatorNotAvailable };
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    private async Task<long> NextAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_next > _end)
            {
                _next = await cluster.Retry(ReserveBlock).ConfigureAwait(false);
                _end = _next + BlockSize - 1;
            }
            return _next++;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Reserves the next thousand producer ids in ZooKeeper. If ZooKeeper's response is lost, the broker
    /// reserves another thousand ids.</summary>
    [Rule("REPL-IDEM-7")]
    private async Task<long> ReserveBlock(ZooKeeperClient client)
    {
        while (true)
        {
            var (data, stat) = await client.GetDataAsync(Path).ConfigureAwait(false);
            var start = EndOf(data.Memory) + 1;
            try
            {
                await client.SetDataAsync(Path, Blob.Wrap(Block(start)), stat.Version).ConfigureAwait(false);
                return start;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
            {
                // another broker has just reserved these ids
            }
        }
    }

    private byte[] Block(long start) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture,
        $$"""{"version":1,"broker":{{cluster.Self.Value}}"""
        + $$""","block_start":"{{start}}","block_end":"{{start + BlockSize - 1}}"}"""));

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
