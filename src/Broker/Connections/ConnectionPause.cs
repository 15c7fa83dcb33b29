using Reference.Hosting;

namespace Reference.Broker.Connections;

/// <summary>The time until which the broker begins no request of a connection. It holds back clients that ignore the
/// throttle time in their responses.</summary>
internal sealed class ConnectionPause
{
    private const long CheckEveryMs = 1000;

    private readonly object _gate = new();
    private IClock? _clock;
    private long _untilMs;

    public bool IsOn => Volatile.Read(ref _clock) is { } clock && clock.NowMs < Volatile.Read(ref _untilMs);

    public void Extend(IClock clock, int ms)
    {
        lock (_gate)
        {
            _untilMs = _clock is null ? clock.NowMs + ms : Math.Max(_untilMs, clock.NowMs + ms);
            Volatile.Write(ref _clock, clock);
        }
    }

    /// <summary>Waits until the pause is over, or the broker has closed the connection.</summary>
    [Rule("SEC-QUOTA-3")]
    public async Task WaitAsync(ClientMemory.Client connection)
    {
        while (IsOn && !connection.IsAborted)
            await _clock!.Delay(Math.Clamp(_untilMs - _clock.NowMs, 1, CheckEveryMs), default).ConfigureAwait(false);
    }
}
