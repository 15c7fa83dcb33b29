using System.Text;
using CliWrap;
using CliWrap.Buffered;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.ZooKeeper.OtherClients;

/// <summary>Marks a test that needs an external client, such as kazoo. The test is skipped if the client isn't
/// installed.</summary>
internal sealed class NeedsAttribute : TheoryAttribute
{
    public NeedsAttribute(string file, string name)
    {
        if (!File.Exists(file)) Skip = $"{name} isn't installed: {file} is missing";
    }
}

/// <summary>Tests that external clients get the same responses from Apache ZooKeeper and from this repository's
/// ensemble.</summary>
[Collection(Targets.Collection)]
public sealed class OtherClientsTests(Targets targets)
{
    private const string Python = "/usr/bin/python3";
    private const string ZkCli = "/usr/share/zookeeper/bin/zkCli.sh";

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "ZooKeeper", "OtherClients");

    [Needs("/usr/lib/python3/dist-packages/kazoo/client.py", "kazoo"), Apache, Own]
    [Trait("Tier", "Full")]
    public async Task Kazoo_gets_the_same_responses_from_every_ensemble(string target)
    {
        var servers = await targets.GetAsync(target);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var answers = await Cli.Wrap(Python)
            .WithArguments([Path.Combine(Folder, "kazoo_questions.py"), servers.Connect, targets.NewRoot()])
            .WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(limit.Token);
        Assert.True(answers.ExitCode == 0, answers.StandardError);
        Assert.Equal(await File.ReadAllTextAsync(Path.Combine(Folder, "kazoo_answers.txt")), answers.StandardOutput);
    }

    [Needs(ZkCli, "zkCli.sh"), Apache, Own]
    [Trait("Tier", "Full")]
    public async Task ZkCli_gets_the_same_responses_from_every_ensemble(string target)
    {
        var servers = await targets.GetAsync(target);
        var root = targets.NewRoot();
        var commands = (await File.ReadAllTextAsync(Path.Combine(Folder, "zkcli_commands.txt")))
            .Replace("ROOT", root, StringComparison.Ordinal);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var answers = await Cli.Wrap(ZkCli)
            .WithArguments(["-waitforconnection", "-server", servers.Connect])
            .WithStandardInputPipe(PipeSource.FromString(commands))
            .WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(limit.Token);
        Assert.Equal(await File.ReadAllTextAsync(Path.Combine(Folder, "zkcli_answers.txt")),
            ZnodeLines(answers.StandardOutput + answers.StandardError, root));
    }

    /// <summary>Returns the lines of zkCli's output that concern znodes. The lines are sorted, because zkCli prints
    /// from several threads.</summary>
    private static string ZnodeLines(string output, string root)
    {
        var text = new StringBuilder();
        var lines = output.Replace(root, "ROOT", StringComparison.Ordinal).Split('\n').Select(l => l.TrimEnd());
        foreach (var line in lines.Where(IsAboutZnodes).Order(StringComparer.Ordinal)) text.Append(line).Append('\n');
        return text.ToString();
    }

    private static bool IsAboutZnodes(string line) =>
        line.Contains("ROOT", StringComparison.Ordinal)
        || line.Contains("nope", StringComparison.Ordinal)
        || line.StartsWith('\'')
        || line.StartsWith(": ", StringComparison.Ordinal)
        || line is "one" or "two" or "3" or "Sync is OK"
        || line.Contains("version No is not valid", StringComparison.Ordinal);
}
