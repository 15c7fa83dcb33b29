using System.CommandLine;
using Reference.Commands;

namespace Reference.Bench;

/// <summary>Compares a cluster as <c>cluster --secure</c> runs it, with TLS to clients and between brokers, with a
/// plain one.</summary>
internal static class TlsCost
{
    public static Command Command(Option<string?> dir, Option<string> program, Option<int> times,
        Option<double> seconds)
    {
        var command = new Command("tls", "Compare producing to a cluster that has TLS with one that has none.")
        {
            program, times, seconds,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(dir), parsed.GetValue(program)!,
            parsed.GetValue(times), TimeSpan.FromSeconds(parsed.GetValue(seconds))));
        return command;
    }

    private static async Task<int> RunAsync(string? dir, string program, int times, TimeSpan time)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-bench-").FullName;
        List<LocalCluster> clusters = [];
        try
        {
            foreach (var isSecure in (bool[])[true, false])
            {
                var cluster = LocalCluster.OnFreePorts(Path.Combine(folder, $"{clusters.Count}"));
                clusters.Add(cluster);
                foreach (var process in cluster.Processes) process.Program = program;
                if (isSecure) cluster.Secure();
                cluster.Start();
                await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
            }
            foreach (var load in Load.All.Where(load => load.Name.EndsWith("codec none", StringComparison.Ordinal)))
                Pairs.Print(load, ["", "plaintext"], await Pairs.TakeTurns(load, clusters, times, time, false));
            return 0;
        }
        finally
        {
            foreach (var cluster in clusters) await cluster.DisposeAsync();
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }
}
