using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Broker.Cluster;

/// <summary>Keeps an idle connection to another broker open, so that this broker quickly notices when the other broker
/// stops.</summary>
/// <remarks>The connection breaks when the other process ends. The other machine then refuses new connections, and this
/// class reports each refusal. A silent network isn't reported, because the other broker may still run.</remarks>
public sealed class BrokerProbe : IDisposable
{
    private const int RetryMs = 20;
    private const int RetryAfterRefusalMs = 200;
    private const int RetryAfterHandshakeMs = 1000;

    private readonly Func<CancellationToken, Task<KafkaConnection>> _connect;
    private readonly Action _refused;
    private readonly IClock _clock;
    private readonly CancellationTokenSource _ended = new();

    /// <param name="connect">Connects to the broker.</param>
    /// <param name="refused">Called each time the other machine refuses a connection.</param>
    /// <param name="clock">The clock.</param>
    public BrokerProbe(Func<CancellationToken, Task<KafkaConnection>> connect, Action refused, IClock clock)
    {
        (_connect, _refused, _clock) = (connect, refused, clock);
        Completion = WatchAsync();
    }

    /// <summary>Completes after this object is disposed, and fails if an unexpected error ends the probing.</summary>
    internal Task Completion { get; }

    /// <inheritdoc/>
    public void Dispose() => _ended.Cancel();

    private async Task WatchAsync()
    {
        try
        {
            while (true)
                await _clock.Delay(await ProbeAsync().ConfigureAwait(false), _ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // this object was disposed
        }
    }

    /// <summary>Connects to the broker, and waits until the connection breaks. Returns the time in milliseconds to wait
    /// before connecting again.</summary>
    private async Task<int> ProbeAsync()
    {
        try
        {
            using var connection = await _connect(_ended.Token).ConfigureAwait(false);
            await connection.Closed.WaitAsync(_ended.Token).ConfigureAwait(false);
            return 0;
        }
        catch (ConnectionRefusedException)
        {
            if (!_ended.IsCancellationRequested) _refused();
            return RetryAfterRefusalMs;
        }
        catch (IOException e)
        {
            return e is TlsException || e.InnerException is TlsException ? RetryAfterHandshakeMs : RetryMs;
        }
    }
}
