using Reference.Commands;

namespace Reference.Bench;

/// <summary>Compares the speed of several builds of the servers. The builds are measured in alternation, so that a
/// temporary slowdown of the machine affects them all alike.</summary>
public static class Pairs
{
    /// <param name="programs">The executable of each build. The first build is compared with each other build.</param>
    public static async Task<int> RunAsync(string? dir, IReadOnlyList<string> programs, IEnumerable<Load> loads,
        int times, TimeSpan time, bool scrapes)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-bench-").FullName;
        List<LocalCluster> clusters = [];
        try
        {
            foreach (var program in programs)
            {
                var cluster = LocalCluster.OnFreePorts(Path.Combine(folder, $"{clusters.Count}"));
                clusters.Add(cluster);
                foreach (var process in cluster.Processes) process.Program = program;
                if (clusters.Count > 1) RemoveAdminPorts(cluster);
                cluster.Start();
                await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
            }
            foreach (var load in loads) Print(load, programs, await TakeTurns(load, clusters, times, time, scrapes));
            return 0;
        }
        finally
        {
            foreach (var cluster in clusters) await cluster.DisposeAsync();
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Removes the setting <c>admin.serverPort</c> from a cluster's configuration files. The benchmark may run
    /// old builds of the servers, which refuse this setting.</summary>
    internal static void RemoveAdminPorts(LocalCluster cluster)
    {
        foreach (var file in cluster.Processes.Select(process => process.Configuration))
            File.WriteAllLines(file, File.ReadAllLines(file).Where(line => line.Split('=')[0] != "admin.serverPort"));
    }

    /// <summary>Runs the same benchmark several times on each cluster, and returns the measurements. The clusters take
    /// turns, and the order rotates so that the same cluster isn't always first.</summary>
    internal static async Task<List<Measurement>[]> TakeTurns(Load load, List<LocalCluster> clusters, int times,
        TimeSpan time, bool scrapes)
    {
        if (scrapes) await WarmUpMetrics(clusters[0]);
        foreach (var cluster in clusters) await load.RunAsync(cluster, Load.WarmUp);
        var results = clusters.Select(_ => new List<Measurement>()).ToArray();
        for (var round = 0; round < times; round++)
            foreach (var i in Enumerable.Range(round, clusters.Count).Select(n => n % clusters.Count))
                results[i].Add(await Measure(clusters[i], scrapes && i == 0));
        return results;

        async Task<Measurement> Measure(LocalCluster cluster, bool isScraped)
        {
            using var over = new CancellationTokenSource();
            var scraping = isScraped ? ScrapeLater(cluster, over.Token) : Task.CompletedTask;
            var measured = await load.RunAsync(cluster, time);
            await over.CancelAsync();
            await scraping;
            return measured;
        }

        // Waits first, so that the metrics are requested during the measurement and not during its setup.
        async Task ScrapeLater(LocalCluster cluster, CancellationToken over)
        {
            await Task.Delay(time / 2, CancellationToken.None);
            await Footprint.ScrapeAsync(cluster, over);
        }
    }

    /// <summary>Requests the metrics many times, so that the servers don't compile their HTTP code during the
    /// measurement.</summary>
    private static async Task WarmUpMetrics(LocalCluster cluster)
    {
        using var http = new HttpClient();
        for (var round = 0; round < 300; round++)
            await Task.WhenAll(cluster.Processes.Select(p => http.GetStringAsync(p.AdminUrl + "/metrics")));
    }

    internal static void Print(Load load, IReadOnlyList<string> programs, List<Measurement>[] results)
    {
        Console.WriteLine(load.Name);
        var rates = results.Select(runs => Median(runs.Select(run => run.PerSecond))).ToArray();
        for (var i = 0; i < programs.Count; i++)
        {
            var ratios = results[0].Zip(results[i], (next, old) => next.PerSecond / old.PerSecond).ToArray();
            var verdict = i == 0
                ? "new"
                : $"new/old {rates[0] / rates[i]:F3} "
                    + $"(pairs: {ratios.Min():F2} to {ratios.Max():F2}, median {Median(ratios):F3})  {programs[i]}";
            var cpu = Median(results[i].Select(run => run.CpuMicroseconds));
            Console.WriteLine($"{rates[i],12:N0}/s {cpu,8:F2} µs of CPU time each  {verdict}");
        }
    }

    internal static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
