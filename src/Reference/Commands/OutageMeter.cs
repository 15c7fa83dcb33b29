namespace Reference.Commands;

/// <summary>Measures the longest unexpected outage: a period in which the cluster should have been available but
/// acknowledged no write.</summary>
/// <param name="acknowledged">Returns the number of acknowledgements so far.</param>
public sealed class Silence(Func<long> acknowledged)
{
    private long _last;
    private TimeSpan _since;
    private bool _isExcused;

    /// <summary>The longest period so far in which the cluster acknowledged no write.</summary>
    public TimeSpan Longest { get; private set; }

    /// <summary>Updates the longest observed period in which the cluster acknowledged no write. Ignores periods in
    /// which too many servers are down for the cluster to work.</summary>
    public void Look(TimeSpan now, bool shouldServe)
    {
        var count = acknowledged();
        _isExcused = !shouldServe || (_isExcused && count == _last);
        if (count != _last || _isExcused) (_last, _since) = (count, now);
        else if (now - _since > Longest) Longest = now - _since;
    }
}
