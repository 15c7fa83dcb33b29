using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>The heartbeat settings of a <see cref="BrokerProbe"/>.</summary>
/// <param name="RoundMs">Two heartbeats are sent per round. A heartbeat times out after two rounds.</param>
/// <param name="Answered">Called for each response, with the leaders that the other broker can't fetch from.</param>
/// <param name="FellSilent">Called when a heartbeat times out, which closes the connection.</param>
internal sealed record Heartbeats(int RoundMs, Action<BrokerSet> Answered, Action? FellSilent = null);

/// <summary>
/// Keeps a connection to another broker open, so that this broker quickly notices when the other broker stops.
/// </summary>
/// <remarks>
/// The connection breaks when the other process ends. The other machine then refuses new connections, and this class
/// reports each refusal. A network that drops packets is detected only by unanswered heartbeats.
/// </remarks>
public sealed class BrokerProbe : IDisposable
{
    internal const string Name = "reference-probe";

    private const int ConnectMs = 2000;
    private const int RetryMs = 20;
    private const int RetryAfterRefusalMs = 200;
    private const int RetryAfterHandshakeMs = 1000;

    private readonly Func<CancellationToken, Task<KafkaConnection>> _connect;
    private readonly Action _refused;
    private readonly IClock _clock;
    private readonly Heartbeats? _beats;
    private readonly CancellationTokenSource _ended = new();
    private volatile TaskCompletionSource? _hurried;
    private volatile ApiVersionsResponse? _answer;
    private volatile KafkaConnection? _answeredOn;

    /// <param name="connect">Connects to the broker.</param>
    /// <param name="refused">Called each time the other machine refuses a connection.</param>
    /// <param name="clock">The clock.</param>
    public BrokerProbe(Func<CancellationToken, Task<KafkaConnection>> connect, Action refused, IClock clock)
        : this(connect, refused, clock, beats: null)
    {
    }

    internal BrokerProbe(
        Func<CancellationToken, Task<KafkaConnection>> connect, Action refused, IClock clock, Heartbeats? beats)
    {
        (_connect, _refused, _clock, _beats) = (connect, refused, clock, beats);
        Completion = WatchAsync();
    }

    /// <summary>Completes after this object is disposed, and fails if an unexpected error ends the probing.</summary>
    internal Task Completion { get; }

    /// <summary>
    /// Whether the other broker has answered the probe like an ordinary ApiVersions request. That means that it is an
    /// older release of ours, or Apache Kafka.
    /// </summary>
    internal bool IsOfOlderRelease => _answer?.Apis.Length > 0;

    /// <summary>The response to the latest heartbeat, which names the other broker's features.</summary>
    internal ApiVersionsResponse? Answer => _answer;

    /// <summary>Whether the connection of the latest response is still open, so no heartbeat has timed out.</summary>
    internal bool IsAnswered => _answeredOn is { IsBroken: false };

    /// <inheritdoc/>
    public void Dispose() => _ended.Cancel();

    /// <summary>Sends the next heartbeat now, unless one is in flight.</summary>
    internal void Hurry() => _hurried?.TrySetResult();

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
            using var connection = await ConnectAsync().ConfigureAwait(false);
            if (_beats is null) await connection.Closed.WaitAsync(_ended.Token).ConfigureAwait(false);
            else await BeatAsync(connection, _beats).ConfigureAwait(false);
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
        catch (OperationCanceledException) when (!_ended.IsCancellationRequested)
        {
            return RetryMs;
        }
    }

    private async Task<KafkaConnection> ConnectAsync()
    {
        var tooLong = new CancellationTokenSource();
        using var ending = _ended.Token.Register(tooLong.Cancel);
        using var deadline = new Deadline(_clock, Math.Max(ConnectMs, _beats?.RoundMs ?? 0), tooLong.Cancel);
        return await _connect(tooLong.Token).ConfigureAwait(false);
    }

    private async Task BeatAsync(KafkaConnection connection, Heartbeats beats)
    {
        using var ending = _ended.Token.Register(connection.Dispose);
        while (!connection.IsBroken)
        {
            var unreached = await AskAsync(connection, beats).ConfigureAwait(false);
            var hurried = _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
            beats.Answered(unreached);
            using (new Deadline(_clock, beats.RoundMs / 2, Hurry))
                await Task.WhenAny([connection.Closed, hurried.Task]).ConfigureAwait(false);
        }
    }

    private async Task<BrokerSet> AskAsync(KafkaConnection connection, Heartbeats beats)
    {
        using var deadline = new Deadline(_clock, 2L * beats.RoundMs, () =>
        {
            connection.Dispose();
            beats.FellSilent?.Invoke();
        });
        var probe = new ApiVersionsRequest { ClientSoftwareName = Name, ClientSoftwareVersion = "1" };
        var answer = _answer = await connection.Send(Apis.ApiVersions, probe).ConfigureAwait(false);
        _answeredOn = connection;
        return BrokerSet.Of(answer.UnreachedLeaders.Select(leader => new BrokerId(leader)));
    }
}
