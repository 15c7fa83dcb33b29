using System.Diagnostics;
using Reference.Hosting.Monitoring;

namespace Reference.Hosting;

/// <summary>Measures the memory, processor time, threads and open files of this process.</summary>
public static class ProcessMetrics
{
    /// <summary>Returns the number of files and sockets that a process has open.</summary>
    public static int OpenFiles(int pid)
    {
        using var process = Process.GetProcessById(pid);
        return process.HandleCount;
    }

    public static Metric[] Read()
    {
        using var process = Process.GetCurrentProcess();
        return
        [
            new("process_resident_memory_bytes", "The physical memory that the process uses.", process.WorkingSet64),
            new("process_cpu_seconds_total", "The processor time that the process has used.",
                Environment.CpuUsage.TotalTime.TotalSeconds),
            new("process_start_time_seconds", "When the process started, in seconds since 1970.",
                new DateTimeOffset(process.StartTime).ToUnixTimeSeconds()),
            new("process_threads", "The number of threads.", process.Threads.Count),
            new("process_open_fds", "The number of open files and sockets.", process.HandleCount),
            new("process_max_fds", "How many files and sockets the process may open.", Descriptors.Limit ?? -1),
            new("dotnet_gc_collections_total", "The number of garbage collections that included a generation.",
                Enumerable.Range(0, GC.MaxGeneration + 1)
                    .Select(n => new Sample(GC.CollectionCount(n), ("gc_heap_generation", $"gen{n}")))),
            new("dotnet_gc_pause_time_seconds_total", "How long garbage collections have paused the process.",
                GC.GetTotalPauseDuration().TotalSeconds),
            new("dotnet_gc_heap_allocated_bytes_total", "The size of all objects that the process has allocated.",
                GC.GetTotalAllocatedBytes()),
            new("dotnet_gc_heap_size_bytes", "The size of the objects that the garbage collector hasn't freed.",
                GC.GetTotalMemory(forceFullCollection: false)),
        ];
    }
}
