namespace Reference.Hosting;

/// <summary>A set of named alarms. When the time of an alarm has come, a callback runs once. If an alarm is set again,
/// the new time replaces the old time.</summary>
/// <remarks>Most alarms are postponed again and again, so postponing costs little: it only stores the new time. There
/// is only one timer, for the earliest alarm. An alarm may still ring while another thread postpones it, and the cores
/// allow for this.</remarks>
/// <param name="clock">The clock that measures the time.</param>
/// <param name="ring">Called when an alarm rings. It must pass the alarm to an event loop.</param>
public sealed class Alarms<TName>(IClock clock, Action<TName> ring) : IDisposable where TName : notnull
{
    private readonly object _gate = new();
    private readonly Dictionary<TName, long> _due = [];
    private readonly PriorityQueue<TName, long> _looks = new();     // when to check each alarm: in time, or earlier
    private CancellationTokenSource? _wait;
    private long _waitsFor;
    private bool _ended;

    /// <summary>Makes an alarm ring after a number of milliseconds. If the alarm was already set, the new time replaces
    /// the old time.</summary>
    public void Set(TName name, long ms)
    {
        var due = clock.NowMs + Math.Min(ms, long.MaxValue / 2);    // A longer delay could overflow the sum.
        lock (_gate)
        {
            if (_ended) return;
            var isLookedAtInTime = _due.TryGetValue(name, out var before) && before <= due;
            _due[name] = due;
            if (isLookedAtInTime) return;
            _looks.Enqueue(name, due);
            if (_wait is null || due < _waitsFor) StartWait(due);
        }
    }

    /// <summary>Cancels an alarm. If the alarm is already due, it can still ring.</summary>
    public void Cancel(TName name)
    {
        lock (_gate) _due.Remove(name);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _ended = true;
            _wait?.Cancel();
            _wait = null;
        }
    }

    // The cancellation source is never disposed. It has no timer, so this costs nothing. If it were disposed after the
    // wait, another thread that cancels it at this moment would get an exception.
    private void StartWait(long due)
    {
        _wait?.Cancel();
        _wait = new CancellationTokenSource();
        _waitsFor = due;
        // .NET limits the length of a delay. If the wait ends before an alarm is due, TakeDue starts another wait.
        _ = WaitAsync(Math.Min(due - clock.NowMs, int.MaxValue), _wait);
    }

    private async Task WaitAsync(long ms, CancellationTokenSource wait)
    {
        if (!await clock.TryDelay(ms, wait.Token).ConfigureAwait(false)) return;
        foreach (var name in TakeDue(wait)) ring(name);
    }

    private List<TName> TakeDue(CancellationTokenSource wait)
    {
        lock (_gate)
        {
            if (_wait != wait) return [];
            _wait = null;
            List<TName> rings = [];
            var now = clock.NowMs;
            while (_looks.TryPeek(out var name, out var look))
            {
                var isSet = _due.TryGetValue(name, out var due);
                if (isSet && look > now) break;
                _looks.Dequeue();
                if (!isSet) continue;
                if (due > now)
                {
                    _looks.Enqueue(name, due);
                    continue;
                }
                _due.Remove(name);
                rings.Add(name);
            }
            if (_looks.TryPeek(out _, out var next)) StartWait(next);
            return rings;
        }
    }
}
