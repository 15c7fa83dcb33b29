using System.CommandLine;
using System.Text.RegularExpressions;
using CliWrap;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class CommandLineTests
{
    [Fact]
    public async Task Every_released_command_flag_and_world_still_exists()
    {
        var program = (await ReleasedBuild.Last).Program;
        var today = Root.Make(CommandList.All).Subcommands.ToDictionary(command => command.Name);
        var commands = Matches(await Help(program), @"(?m)(?<=^  (?:[a-z-]+, )*)([a-z][a-z-]+)").ToList();
        Assert.Contains("broker", commands);
        Assert.Empty(commands.Except(today.Keys));

        var missing = new List<string>();
        foreach (var command in commands)
        {
            var help = await Help(program, command);
            // A long list of values goes on in the next line, in the middle of a word.
            var flags = Matches(help, @"(?m)^  (-[\w.?-]+(?:, -[\w.?-]+)*)(?= |$)").SelectMany(all => all.Split(", "));
            var values = Matches(help, @"(?m)^  <([\w.-]+(?:\|[\w.-]+)+)[|>]").SelectMany(all => all.Split('|'));
            missing.AddRange(flags.Concat(values).Except(WordsOf(today[command])).Select(word => $"{command} {word}"));
        }
        Assert.True(missing is [], string.Join(", ", missing));
    }

    [Theory]
    [InlineData("explore election-livelock")]
    [InlineData("walk zab --seconds 0.2")]
    [InlineData("zoo A1")]
    [InlineData("break ZAB-SYNC-9")]
    [InlineData("simulate --seed 1 --minutes 1")]
    public async Task Every_key_of_a_JSON_result_that_the_released_manual_shows_still_exists(string command)
    {
        var manual = await ReleasedManual.ReadAsync();
        var released = (await KeysOf((await ReleasedBuild.Last).Program, command)).Where(manual.Shows).ToList();
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(await KeysOf(ClusterProcess.OwnProgram, command)));
    }

    /// <summary>A run shows only the keys that its state has. This also covers those of rare states.</summary>
    [Fact]
    public async Task Every_JSON_key_that_the_released_manual_shows_is_still_written()
    {
        var manual = await ReleasedManual.ReadAsync();
        var released = (await KeysInSource(ReleasedBuild.LastCommit)).Where(manual.Shows).ToList();
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(await KeysInSource()));

        static async Task<List<string>> KeysInSource(params string[] commit) =>
        [
            .. Matches(await Checkout.Run("git", ["grep", "-hE", @"\[""\w+""\] =", .. commit, "--", "src", "eng"]),
                @"\[""(\w+)""\] ="),
        ];
    }

    private static IEnumerable<string> WordsOf(System.CommandLine.Command command) =>
    [
        "-?", "-h", "--help", .. command.Options.SelectMany(option => option.Aliases.Append(option.Name)),
        .. command.Arguments.SelectMany(a => a.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty))
            .Select(value => value.Label),
        .. command.Options.SelectMany(o => o.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty))
            .Select(value => value.Label),
    ];

    private static async Task<string> Help(string program, params string[] command) =>
        Operator.AssertSuccess(await Installed.Run(program, "", [.. command, "--help"]));

    private static IEnumerable<string> Matches(string text, string pattern) =>
        Regex.Matches(text, pattern).Select(match => match.Groups[1].Value);

    private static async Task<List<string>> KeysOf(string program, string command)
    {
        using var folder = new TemporaryFolder();
        var ran = await Cli.Wrap(program).WithArguments($"{command} --json result.json")
            .WithWorkingDirectory(folder.Path).WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        Assert.True(File.Exists(folder.At("result.json")), ran.StandardOutput + ran.StandardError);
        return [.. JsonKeys.In(File.ReadAllText(folder.At("result.json")))];
    }
}
