using System.Diagnostics;
using HdrHistogram;
using Reference.Commands;

namespace Reference.Bench;

/// <summary>Counts operations, and records how long each operation takes.</summary>
/// <param name="bytes">The size of the data that one operation writes.</param>
/// <param name="servers">The processes whose processor time is measured.</param>
public sealed class Measurement(int bytes, IEnumerable<ClusterProcess> servers)
{
    private readonly LongConcurrentHistogram _latencies = new(1, TimeStamp.Minutes(1), 3);
    private readonly double _cpuAtStart = CpuSeconds(servers);
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public TimeSpan Elapsed => _clock.Elapsed;

    public double PerSecond => _latencies.TotalCount / Elapsed.TotalSeconds;

    /// <summary>The processor time that the servers have used for one operation, in microseconds.</summary>
    public double CpuMicroseconds { get; private set; }

    /// <summary>Returns how much processor time the given processes have used since their start.</summary>
    public static double CpuSeconds(IEnumerable<ClusterProcess> processes) => processes.Sum(process =>
    {
        using var own = Process.GetProcessById(process.Pid);
        return own.TotalProcessorTime.TotalSeconds;
    });

    /// <summary>Counts an operation that began at the given timestamp and has just ended.</summary>
    public void Record(long start) =>
        _latencies.RecordValue(Math.Clamp(Stopwatch.GetTimestamp() - start, 1, TimeStamp.Minutes(1)));

    public Measurement Stop()
    {
        _clock.Stop();
        CpuMicroseconds = 1e6 * (CpuSeconds(servers) - _cpuAtStart) / _latencies.TotalCount;
        return this;
    }

    public void Print(string what)
    {
        var cpu = servers.Any() ? $"  servers use {CpuMicroseconds:F2} µs of CPU time for each" : "";
        Console.WriteLine($"{what,-46} {PerSecond,12:N0}/s {PerSecond * bytes / 1e6,8:F1} MB/s   "
            + $"p50 {Us(50),9:N0} µs  p99 {Us(99),9:N0} µs  p99.9 {Us(99.9),9:N0} µs{cpu}");

        double Us(double percentile) => _latencies.GetValueAtPercentile(percentile) * 1e6 / Stopwatch.Frequency;
    }
}
