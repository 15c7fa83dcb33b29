namespace Reference.Hosting;

/// <summary>A set of named alarms. When the time of an alarm has come, a callback runs once. If an alarm is set again,
/// the new time replaces the old time.</summary>
/// <remarks>Most alarms are postponed again and again, so postponing only stores the new time. There is only one timer,
/// for the earliest alarm. An alarm can still fire while another thread postpones it, so the state machines must
/// tolerate an early alarm.</remarks>
/// <param name="clock">The clock that measures the time.</param>
/// <param name="fire">Called when an alarm fires. It must pass the alarm to an event loop.</param>
public sealed class Alarms<TName>(IClock clock, Action<TName> fire) : IDisposable where TName : notnull
{
    private readonly object _gate = new();
    private readonly Dictionary<TName, long> _due = [];
    private readonly PriorityQueue<TName, long> _checks = new();     // when to check each alarm: at or before its time
    private CancellationTokenSource? _wait;
    private long _waitsFor;
    private bool _ended;

    /// <summary>Sets an alarm to fire after a number of milliseconds. If the alarm was already set, the new time
    /// replaces the old time.</summary>
    public void Set(TName name, long ms)
    {
        var due = clock.NowMs + Math.Min(ms, long.MaxValue / 2);    // A longer delay could overflow the sum.
        lock (_gate)
        {
            if (_ended) return;
            var isCheckedInTime = _due.TryGetValue(name, out var before) && before <= due;
            _due[name] = due;
            if (isCheckedInTime) return;
            _checks.Enqueue(name, due);
            if (_wait is null || due < _waitsFor) StartWait(due);
        }
    }

    /// <summary>Cancels an alarm. If the alarm is already due, it can still fire.</summary>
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
        foreach (var name in TakeDue(wait)) fire(name);
    }

    private List<TName> TakeDue(CancellationTokenSource wait)
    {
        lock (_gate)
        {
            if (_wait != wait) return [];
            _wait = null;
            List<TName> fired = [];
            var now = clock.NowMs;
            while (_checks.TryPeek(out var name, out var checkMs))
            {
                var isSet = _due.TryGetValue(name, out var due);
                if (isSet && checkMs > now) break;
                _checks.Dequeue();
                if (!isSet) continue;
                if (due > now)
                {
                    _checks.Enqueue(name, due);
                    continue;
                }
                _due.Remove(name);
                fired.Add(name);
            }
            if (_checks.TryPeek(out _, out var next)) StartWait(next);
            return fired;
        }
    }
}
