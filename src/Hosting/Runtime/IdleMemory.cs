namespace Reference.Hosting;

/// <summary>Returns unused memory to the operating system when the process becomes idle. Otherwise an idle .NET process
/// keeps all the memory that it once needed.</summary>
/// <param name="clock">The clock that says when to check the memory again.</param>
public sealed class IdleMemory(IClock clock)
{
    private const long CheckIntervalMs = 5_000;
    // an idle process, which only sends heartbeats, allocates less than this between two checks
    private const long IdleBytes = 4L << 20;
    // Compacting many small objects takes a few tenths of a second, which even a trickle of requests would feel.
    private const long ManyObjectsBytes = 96L << 20, SilentBytes = 128L << 10;
    private const long WorthwhileBytes = 2L << 20;  // the minimum allocation between two collections

    private const long MaxHeapBytes = 512L << 20;      // to collect a larger heap would stop the process for too long

    /// <summary>Checks every few seconds whether the process can return memory to the operating system. Runs until it
    /// is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var (returned, before, live) = (0L, 0L, 0L);
        while (!cancellation.IsCancellationRequested)
        {
            var now = GC.GetTotalAllocatedBytes();
            if (now - before < (HasManyObjects() ? SilentBytes : IdleBytes)
                && now - returned > Math.Max(WorthwhileBytes, live)
                && GC.GetTotalMemory(forceFullCollection: false) < MaxHeapBytes)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                (returned, live) = (now, GC.GetTotalMemory(forceFullCollection: false));
            }
            before = now;
            try
            {
                await clock.Delay(CheckIntervalMs, cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private static bool HasManyObjects() => GC.GetGCMemoryInfo().GenerationInfo is [_, var middle, var old, ..]
        && middle.SizeAfterBytes + old.SizeAfterBytes > ManyObjectsBytes;
}
