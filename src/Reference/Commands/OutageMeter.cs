namespace Reference.Commands;

/// <summary>Measures the longest unexpected outage: a period in which the cluster should have been available but
/// acknowledged no write.</summary>
/// <param name="acknowledged">Returns the number of acknowledgements so far.</param>
public sealed class OutageMeter(Func<long> acknowledged)
{
    private long _lastCount;
    private TimeSpan _since;
    private bool _isOutageExpected;

    /// <summary>The longest unexpected outage so far.</summary>
    public TimeSpan Longest { get; private set; }

    /// <summary>Reads the number of acknowledgements, and updates <see cref="Longest"/>. If
    /// <paramref name="shouldServe"/> is false, the time until the next acknowledgement doesn't count as an
    /// outage.</summary>
    public void Sample(TimeSpan now, bool shouldServe)
    {
        var count = acknowledged();
        _isOutageExpected = !shouldServe || (_isOutageExpected && count == _lastCount);
        if (count != _lastCount || _isOutageExpected) (_lastCount, _since) = (count, now);
        else if (now - _since > Longest) Longest = now - _since;
    }
}
