using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Monitoring;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Storage;

[Trait("Rule", "LIMIT-DISK-3")]
public sealed class DiskWatchTests : IDisposable
{
    private const int LimitMs = 6000, TickMs = 500;

    private readonly ManualClock _clock = new();
    private readonly TaskCompletionSource _flushes = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly FaultyDisk _faulty;
    private readonly WatchedDisk _disk;
    private readonly DiskWatch _watch;
    private string? _awaited;
    private bool _isOverdue;

    public DiskWatchTests()
    {
        _disk = new(_faulty = new(new MemoryDisk(_clock)) { BackgroundFlushesWaitFor = _flushes.Task });
        _watch = new([_disk], _clock, NullLogger.Instance);
        _ = _watch.RunAsync(LimitMs, root => root == _awaited, isOverdue => _isOverdue = isOverdue, _closing.Token);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Stalled_IO_is_always_reported_but_exceeds_the_limit_only_if_it_blocks_an_event_loop(bool isInLoop)
    {
        _disk.CreateFolder("orders-0");
        _faulty.BeforeFolderFlush = () =>
        {
            Pass(3000);
            Assert.Null(_watch.Trouble);
            Pass(TickMs);
            Assert.Matches("has waited 3 s to flush .*orders-0", _watch.Trouble);
            Assert.False(_isOverdue);
            Pass(3000);
            Assert.Equal(isInLoop, _isOverdue);
        };
        await Task.Run(() =>
        {
            using (isInLoop ? (IDisposable)new LoopScope("partitions").Enter() : null) _disk.FlushFolder("orders-0");
            Pass(TickMs);
        });

        Assert.Equal((null, false), (_watch.Trouble, _isOverdue));
        Assert.Equal(1, _watch.Metrics.Single(metric => metric.Name == "disk_stalls_total").Samples.Single().Value);
    }

    [Fact]
    public Task A_slow_flush_exceeds_the_stall_limit_only_if_requests_wait_for_it() => Task.Run(() =>
    {
        using var file = _disk.Open("segment", create: true);
        _ = file.FlushAsync();
        Pass(2 * LimitMs);
        Assert.Equal((true, false), (_watch.Trouble is not null, _isOverdue));

        _awaited = _disk.Root;
        Pass(TickMs);
        Assert.True(_isOverdue);
    });

    [Fact]
    public Task A_slow_flush_does_not_exceed_the_stall_limit_if_requests_wait_only_for_another_disk() => Task.Run(() =>
    {
        using var folder = new TemporaryFolder();
        using var healthy = new FileDisk(folder.Path);
        var wasOverdue = false;
        _ = new DiskWatch([_disk, new(healthy)], _clock, NullLogger.Instance)
            .RunAsync(LimitMs, root => root == healthy.Root, isOverdue => wasOverdue |= isOverdue, _closing.Token);
        using var file = _disk.Open("segment", create: true);

        _ = file.FlushAsync();
        Pass(2 * LimitMs);

        Assert.False(wasOverdue);
    });

    [Fact]
    public Task Later_flushes_that_finish_do_not_hide_one_that_hangs() => Task.Run(async () =>
    {
        using IFile hanging = _disk.Open("hanging", create: true), other = _disk.Open("other", create: true);
        _ = hanging.FlushAsync();
        _faulty.BackgroundFlushesWaitFor = Task.CompletedTask;

        for (var ms = 0; ms < LimitMs; ms += TickMs)
        {
            await other.FlushAsync();
            Pass(TickMs);
        }

        Assert.Matches("to flush .*hanging", _watch.Trouble);
    });

    [Fact]
    public Task A_pause_of_the_whole_process_is_not_reported_as_a_disk_stall() => Task.Run(() =>
    {
        using var file = _disk.Open("segment", create: true);
        _ = file.FlushAsync();
        _clock.Advance(10 * LimitMs);
        Assert.Null(_watch.Trouble);
    });

    public void Dispose()
    {
        _closing.Cancel();
        _closing.Dispose();
    }

    /// <summary>
    /// Advances the clock. On a thread-pool thread, the <c>DiskWatch</c> runs synchronously inside each advance.
    /// </summary>
    private void Pass(int ms)
    {
        for (; ms > 0; ms -= TickMs) _clock.Advance(TickMs);
    }
}
