using System.CommandLine;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The option <c>--bootstrap-controller</c>, with which a tool asks controllers instead of brokers.</summary>
/// <param name="brokers">The tool's options for brokers, whose file of settings applies here too.</param>
internal sealed class ControllerOptions(AdminOptions brokers)
{
    private const int AnswerMs = 2000, RetryMs = 100;

    /// <summary>Returns the lines to print, or null if only the leader knows them and this controller doesn't lead.
    /// </summary>
    public delegate Task<string[]?> Question(KafkaConnection controller, DescribeClusterResponse cluster);

    public Option<string> Bootstrap { get; } = new("--bootstrap-controller")
    {
        Description = "Instead of brokers: nodes with the role controller.",
        HelpName = "addresses",
        Recursive = true,
    };

    /// <summary>Asks the controllers in turn, and prints the first answer.</summary>
    public Task<int> RunAsync(ParseResult parsed, Question question)
    {
        parsed.NotWith(Bootstrap, "both name the cluster", brokers.Bootstrap);
        var properties = ClientProperties.From(parsed, brokers.CommandConfig);
        var target = properties.Target(parsed, Bootstrap);
        var timeoutMs = ClientCommands.AdminTimeout(properties) ?? KafkaTool.PatienceMs;
        properties.ReportUnread(UnusedClientSettings.Why);
        return ClientCommands.WithCluster(target, async _ => Print(await AskAsync(target, timeoutMs, question)));
    }

    /// <summary>Prints an answer, and returns the exit code.</summary>
    public static int Print(string[] lines)
    {
        foreach (var line in lines) Console.Out.WriteLine(Printable.Of(line));
        return ExitCodes.Success;
    }

    /// <summary>Each controller names the others, so the user needn't know the leader.</summary>
    private static async Task<string[]> AskAsync(ClientTarget target, int timeoutMs, Question question)
    {
        var (known, clock, lacking) = (target.Addresses.ToList(), SystemClock.Instance, "responds");
        var deadline = clock.NowMs + timeoutMs;
        for (var attempt = 0; attempt == 0 || clock.NowMs < deadline; attempt++)
        {
            var (host, port) = known[attempt % known.Count];
            using var late = new CancellationTokenSource(AnswerMs);
            try
            {
                using var asked =
                    await KafkaConnection.ConnectAsync(target.Network, host, port, target.ClientId, late.Token);
                var cluster = await asked.Send(Apis.DescribeCluster, new() { EndpointType = 2 }).WaitAsync(late.Token);
                if (cluster.Error != ErrorCode.None) throw new KafkaException(cluster.Error, "--bootstrap-controller");
                if (await question(asked, cluster).WaitAsync(late.Token) is { } lines) return lines;
                lacking = "has a leader";
                known.AddRange([.. cluster.Brokers.Select(other => (other.Host, other.Port)).Except(known)]);
            }
            catch (Exception e) when (e is OperationCanceledException || (e is IOException io && !io.IsFinal()))
            {
                // That controller may be starting.
            }
            await Task.Delay(RetryMs);
        }
        throw new IOException($"no controller at {target.Bootstrap} {lacking}");
    }
}
