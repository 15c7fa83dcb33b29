using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;

namespace Reference.Integration.Operating;

/// <summary>Does what an operator does: runs commands, and reads the pages of admin ports.</summary>
internal static class Operator
{
    public static readonly HttpClient Http = new();

    /// <summary>Runs a command of our program against a cluster. Spaces separate the arguments.</summary>
    public static Task<BufferedCommandResult> Try(this LocalCluster cluster, string command, string input = "") =>
        Installed.Run(ClusterProcess.OwnProgram, input,
            [.. command.Split(' '), "--bootstrap-server", cluster.Bootstrap]);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> Run(this LocalCluster cluster, string command, string input = "") =>
        Succeeded(await cluster.Try(command, input));

    public static string Succeeded(BufferedCommandResult ran)
    {
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        return ran.StandardOutput;
    }

    public static string Lines(int count) => string.Concat(Enumerable.Range(0, count).Select(n => $"{n}\n"));

    public static Task<string> Page(this ClusterProcess process, string path) =>
        Http.GetStringAsync(process.AdminUrl + path);

    /// <summary>Returns the sum of a metric over all running processes. The sum includes only the values whose labels
    /// contain the given text.</summary>
    public static async Task<double> Sum(this LocalCluster cluster, string metric, string label = "")
    {
        var pages = await Task.WhenAll(cluster.Processes.Where(p => p.Runs).Select(p => p.Page("/metrics")));
        var lines = pages.SelectMany(page => page.Split('\n')).Where(l => l.Split('{', ' ')[0] == metric);
        return lines.Where(l => l.Contains(label, StringComparison.Ordinal)).Sum(l => double.Parse(l.Split(' ')[^1]));
    }

    /// <summary>Asks a question again and again until the answer is yes. A closed HTTP port counts as no.</summary>
    public static async Task Until(Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        for (; ; await Task.Delay(100, patience.Token))
        {
            try
            {
                if (await holds()) return;
            }
            catch (HttpRequestException)
            {
                // The server is still starting.
            }
        }
    }

    public static Task UntilReady(IEnumerable<string> adminUrls) => Task.WhenAll(adminUrls.Select(url =>
        Until(async () => await Http.GetStringAsync(url + "/ready") == "ready\n")));
}
