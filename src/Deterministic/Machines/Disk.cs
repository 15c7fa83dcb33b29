using Reference.Deterministic.Scheduling;
using Reference.Hosting;

namespace Reference.Deterministic.Machines;

/// <summary>The disk of a simulated machine. Its flushes take simulated time, and it can fill up or stall.</summary>
internal class Disk(Scheduler scheduler, IClock clock) : MemoryDisk(clock)
{
    private const int MinFlushUs = 100, MaxFlushUs = 3000;

    /// <summary>Whether the disk is full. On a full disk, every write that would make a file longer fails.</summary>
    public bool IsFull { get; set; }

    /// <summary>The simulated time until which all asynchronous flushes are stalled, in microseconds.</summary>
    public long StalledUntilUs { get; set; }

    /// <summary>How much longer than usual each asynchronous flush takes.</summary>
    public long SlownessUs { get; set; }

    public void LosePower() => LosePower(scheduler.Random);

    protected override bool MayChange() => scheduler.IsOnOwnThread();

    protected override int RoomFor(int bytes) => IsFull ? scheduler.Random.Next(bytes) : bytes;

    protected override Task WaitForFlush()
    {
        var stallUs = Math.Max(0, StalledUntilUs - scheduler.NowUs);
        return Process.Running.Await(new(Cause.Flush, Process.Running.Machine), stallUs + SlownessUs,
            scheduler.Random.Next(MinFlushUs, MaxFlushUs));
    }
}
