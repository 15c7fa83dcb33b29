using HdrHistogram;

namespace Reference.Hosting.Monitoring;

/// <summary>Records how long operations take. This class is thread-safe.</summary>
/// <remarks>The count and the sum cover the whole life of the process. The quantiles cover the current and the previous
/// minute.</remarks>
public sealed class Durations
{
    private const long MinuteUs = 60_000_000, LongestUs = 60 * MinuteUs;

    private readonly object _gate = new();
    private IntHistogram? _current, _previous;
    private long _minute, _count, _sumUs;

    /// <summary>Records one operation. Both times are microseconds on the same clock.</summary>
    public void Record(long startUs, long nowUs)
    {
        lock (_gate)
        {
            ForgetOldMinutes(nowUs);
            (_current ??= NewHistogram()).RecordValue(Math.Clamp(nowUs - startUs, 0, LongestUs));
            _count++;
            _sumUs += nowUs - startUs;
        }
    }

    public DurationSummary Summarize(long nowUs)
    {
        var recent = NewHistogram();
        lock (_gate)
        {
            ForgetOldMinutes(nowUs);
            if (_current is not null) recent.Add(_current);
            if (_previous is not null) recent.Add(_previous);
            return new(_count, _sumUs / 1000.0,
                quantile => recent.TotalCount == 0 ? 0 : recent.GetValueAtPercentile(100 * quantile) / 1000.0);
        }
    }

    private static IntHistogram NewHistogram() => new(LongestUs, numberOfSignificantValueDigits: 2);

    private void ForgetOldMinutes(long nowUs)
    {
        var minute = nowUs / MinuteUs;
        if (minute <= _minute) return;
        (_previous, _current, _minute) = (minute == _minute + 1 ? _current : null, null, minute);
    }
}

/// <summary>Says how many operations have ended, and how long they took.</summary>
/// <param name="Count">The number of operations.</param>
/// <param name="SumMs">The time of all operations together.</param>
/// <param name="QuantileMs">Returns the duration of recent operations at a given quantile, such as 0.99.</param>
public sealed record DurationSummary(long Count, double SumMs, Func<double, double> QuantileMs)
{
    /// <summary>Returns three metrics for the recorded durations: their quantiles, their count and their sum.</summary>
    /// <param name="name">The name of the quantiles. The other two names end with <c>_count</c> and
    /// <c>_sum</c>.</param>
    /// <param name="what">The name of the operations in the help text, such as "requests".</param>
    /// <param name="median">The label of the median. Kafka's exporter writes 0.50, and ZooKeeper writes 0.5.</param>
    /// <param name="labels">The labels of all three metrics.</param>
    public Metric[] ToMetrics(string name, string what, string median, params (string, object)[] labels) =>
    [
        new(name, $"How long recent {what} took, in milliseconds.",
            new[] { median, "0.95", "0.99", "0.999" }
                .Select(q => new Sample(QuantileMs(double.Parse(q)), [.. labels, ("quantile", q)]))),
        .. Metric.CountAndSum(name, what, Count, SumMs, labels),
    ];
}
