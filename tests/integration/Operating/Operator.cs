using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;

namespace Reference.Integration.Operating;

/// <summary>Does what an operator does: runs commands, and sends HTTP requests to the servers' admin ports.</summary>
internal static class Operator
{
    public static readonly HttpClient Http = new();

    /// <summary>Runs a command of this repository's program against a cluster, and returns the result even if the
    /// command fails. Spaces separate the command's arguments.</summary>
    public static Task<BufferedCommandResult> TryRun(this LocalCluster cluster, string command, string input = "") =>
        Installed.Run(
            ClusterProcess.OwnProgram, input, [.. command.Split(' '), "--bootstrap-server", cluster.Bootstrap]);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> Run(this LocalCluster cluster, string command, string input = "") =>
        AssertSuccess(await cluster.TryRun(command, input));

    public static string AssertSuccess(BufferedCommandResult ran)
    {
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        return ran.StandardOutput.Replace(Environment.NewLine, "\n");
    }

    public static string Lines(int count) => string.Concat(Enumerable.Range(0, count).Select(n => $"{n}\n"));

    public static Task<string> Page(this ClusterProcess process, string path) =>
        Http.GetStringAsync(process.AdminUrl + path);

    /// <summary>Returns the sum of a metric over all running processes. The sum includes only the values whose labels
    /// contain the given text.</summary>
    public static async Task<double> SumMetric(this LocalCluster cluster, string metric, string label = "")
    {
        var pages = await Task.WhenAll(cluster.Processes.Where(p => p.IsRunning).Select(p => p.Page("/metrics")));
        var lines = pages.SelectMany(page => page.Split('\n')).Where(l => l.Split('{', ' ')[0] == metric);
        return lines.Where(l => l.Contains(label, StringComparison.Ordinal)).Sum(l => double.Parse(l.Split(' ')[^1]));
    }

    /// <summary>Waits up to 90 s until a condition is true. If an HTTP request inside the condition fails, the
    /// condition counts as false.</summary>
    public static async Task Until(Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        for (; ; await Task.Delay(100, timeout.Token))
        {
            try
            {
                if (await holds()) return;
            }
            catch (HttpRequestException)
            {
                // The server isn't listening or isn't ready yet.
            }
        }
    }

    public static Task UntilReady(IEnumerable<string> adminUrls) => Task.WhenAll(
        adminUrls.Select(url => Until(async () => await Http.GetStringAsync(url + "/ready") == "ready\n")));
}
