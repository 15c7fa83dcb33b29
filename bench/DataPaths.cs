using System.Diagnostics;
using System.Globalization;
using Reference.Commands;
using Reference.Hosting;

namespace Reference.Bench;

/// <summary>Measures how fast clients can write to the ensemble, and how fast a producer can write to a replicated
/// topic.</summary>
public static class DataPaths
{
    /// <summary>Runs the loads one after the other, and prints the results.</summary>
    public static async Task<int> RunAsync(string? dir, IEnumerable<Load> loads, TimeSpan time)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-bench-").FullName;
        var cluster = LocalCluster.OnFreePorts(folder);
        try
        {
            MeasureFdatasync(folder, time);
            cluster.Start();
            await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
            foreach (var load in loads)
            {
                await load.RunAsync(cluster, Load.WarmUp);
                (await load.RunAsync(cluster, time)).Print(load.Name);
            }
            MeasureFdatasync(folder, time);
            PrintUsage(cluster);
            return 0;
        }
        finally
        {
            await cluster.DisposeAsync();
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Measures how long the disk needs for a write of 512 bytes and an fdatasync. The ensemble's log writes
    /// to the disk in the same way.</summary>
    private static void MeasureFdatasync(string folder, TimeSpan time)
    {
        using var file = new FileDisk(folder).Open("fdatasync.probe", create: true);
        const long length = 16 << 20;
        file.Preallocate(length);
        var bytes = new byte[512];
        var measured = new Measurement(bytes.Length, []);
        for (long at = 0; measured.Elapsed < time / 2; at = (at + bytes.Length) % length)
        {
            var start = Stopwatch.GetTimestamp();
            file.Write(at, bytes);
            file.Flush();
            measured.Record(start);
        }
        measured.Stop().Print("fdatasync after 512 B, one writer");
    }

    /// <summary>Prints how much memory each server uses, and how much processor time all servers together use without
    /// load.</summary>
    private static void PrintUsage(LocalCluster cluster)
    {
        var before = Measurement.CpuSeconds(cluster.Processes);
        var clock = Stopwatch.StartNew();
        // This measures idle processes, so there is no event to wait for.
        while (clock.Elapsed < TimeSpan.FromSeconds(5)) Thread.Sleep(100);
        var used = (Measurement.CpuSeconds(cluster.Processes) - before) / clock.Elapsed.TotalSeconds;
        foreach (var process in cluster.Processes)
        {
            using var own = Process.GetProcessById(process.Pid);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{process.Name}: {own.WorkingSet64 / 1048576.0:F0} MB of memory after the load"));
        }
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"without load, the six processes together use {100 * used:F1} % of a processor core"));
    }
}
