using System.IO.Compression;
using System.Text.RegularExpressions;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Operating;

namespace Reference.Integration.Packages;

/// <summary>Uses the packages as a stranger does, with the examples of the manual.</summary>
[Collection(NativeBuild.Name), Trait("Tier", "Nightly")]
public sealed class PackagesTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    [Fact]
    public void Each_package_has_the_same_version_a_readme_symbols_and_documentation()
    {
        Assert.DoesNotContain("warning", feed.Log);
        Assert.All(Directory.GetFiles(feed.Packages, "*.nupkg"), file =>
        {
            Assert.EndsWith($".{feed.Version}.nupkg", file);
            var id = Path.GetFileName(file)[..^$".{feed.Version}.nupkg".Length];
            using var package = ZipFile.OpenRead(file);
            using var symbols = ZipFile.OpenRead(Path.ChangeExtension(file, "snupkg"));
            Assert.NotNull(package.GetEntry("README.md"));
            Assert.Contains(symbols.Entries, entry => entry.Name.EndsWith(".pdb"));
            if (id != "Reference.Tool") Assert.NotNull(package.GetEntry($"lib/net11.0/{id}.xml"));
        });
    }

    [Fact]
    public async Task The_installed_tool_runs_its_commands_without_the_checkout()
    {
        var tool = await feed.Tool;
        Assert.StartsWith(feed.Version, await feed.Run(tool, "--version"));
        Assert.Contains("Usage: reference ", await feed.Run(tool, "--help"));

        await feed.Run(tool, "zoo", "A1", "--folder", "found");
        Assert.True(File.Exists(feed.At("found/A1.json")));

        var mutate = await Installed.Run("env", "", "-C", feed.At(""), tool, "mutate");
        Assert.Matches(@"\A.*needs the source.*\n\z", mutate.StandardError);

        await using var page = new BackgroundProcess(tool, "page", "--port", "0");
        Assert.Contains("Kafka replicate", await Operator.Http.GetStringAsync(await page.UntilItPrints(@"http://\S+")));

        var layout = LocalCluster.OnFreePorts(feed.At("cluster"));
        await using var cluster = new BackgroundProcess(tool, "cluster", "--dir", layout.Folder,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}");
        await cluster.UntilItPrints("^bootstrap: ");
        await layout.Run("produce --topic numbers", Operator.Lines(3));
        Assert.Equal(Operator.Lines(3), await layout.Run("consume --topic numbers --from-beginning --max-messages 3"));
    }

    [Fact]
    public async Task The_installed_tool_takes_the_source_from_the_clone_around_its_working_directory()
    {
        var tool = await feed.Tool;
        var prove = await Installed.Run("env", "", "-C", Installed.InRepository("docs"), tool, "prove", "zap");
        Assert.Matches("spec/proofs has no model .*Zab", prove.StandardError);

        // A stand-in for a clone, whose program prints its arguments.
        var program = Directory.CreateDirectory(feed.At("clone/src/Reference")).FullName;
        File.WriteAllText($"{Directory.CreateDirectory(feed.At("clone/eng")).FullName}/released-commit", "");
        await feed.Run("dotnet", "new", "console", "--no-restore", "-o", program);
        File.WriteAllText($"{program}/Program.cs", "Console.Write(string.Join(' ', args));");
        Assert.Equal("pin zab --renew", await feed.Run("env", "-C", program, tool, "pin", "zab", "--renew"));
    }

    [Fact]
    public async Task A_lab_fails_as_it_is_handed_out_and_passes_when_it_is_solved()
    {
        var (tool, lab) = (await feed.Tool, feed.At("my lab"));
        await feed.Run(tool, "lab", "vote", "--dir", lab);
        File.Copy(Installed.InRepository("tests/systematic/Labs/Solutions.cs"), Path.Combine(lab, "Solutions.cs"));
        var program = Path.Combine(lab, "Program.cs");
        File.WriteAllText(program, File.ReadAllText(program).Replace("new MyVote()", """
            Environment.GetEnvironmentVariable("VARIANT") is { Length: > 0 } variant
                ? new Reference.Systematic.Labs.Voter(variant) : new MyVote()
            """));
        Assert.Equal(2, (await Installed.Run(tool, "", "lab", "vote", "--dir", lab)).ExitCode);
        await feed.Run("env", "RestoreAdditionalProjectSources=", "dotnet", "build", lab, "-warnaserror");

        await Expect(1, @"(?s)► IsBetter.*FAILED vote \(stuck\)", "");
        await Expect(0, @"\AHint 2 of 4", "", "--hint", "2");
        await Expect(2, @"\A\z", "", "--hint", "5");
        await Expect(0, @"(?s)\A{.*""passed"": true", "ours", "--json");
        await Expect(1, @"""verdict"": ""crashed""", "recursion", "--json");
        await Expect(1, @"\(endless\): IsQuorum\(1, 2\)", "hangs");

        async Task Expect(int code, string output, string variant, params string[] arguments)
        {
            var ran = await Installed.Run("env", "",
                [$"VARIANT={variant}", "dotnet", Path.Combine(lab, "bin/Debug/net11.0/vote.dll"), .. arguments]);
            Assert.Matches(output, ran.StandardOutput);
            Assert.Equal(code, ran.ExitCode);
        }
    }

    [Fact]
    public async Task A_new_xunit_project_runs_a_cluster() =>
        await AssertClusterTestsPass("WithXunit", "Xunit", Consumer.Xunit, ClusterTests);

    [Fact]
    public async Task A_new_NUnit_project_runs_a_cluster() =>
        await AssertClusterTestsPass("WithNUnit", "NUnit.Framework", Consumer.NUnit, Regex.Replace(
            ClusterTests.Replace("[Fact]", "[Test]").Replace("Theory, ", "").Replace("InlineData", "TestCase"),
            @"Assert\.Equal\((\w+), (.+)\);", "Assert.That($2, Is.EqualTo($1));"));

    [Fact]
    public async Task The_checker_finds_the_lost_parcel_and_the_false_suspicion_and_refuses_empty_checks()
    {
        var timers = Consumer.Examples("timers.md", "Timers");
        var program = Consumer.Examples("protocols.md", "A first protocol").Single();

        var output = await new Consumer(feed, "Checker", "Reference.Checking")
            .With("Program.cs", program.Replace("var courier", timers[1] + "Empty.TryAll(); var courier") + timers[0])
            .With("Empty.cs", EmptyChecks).Run();

        Assert.Contains("BROKEN  CONFIRMED", output);
        Assert.Contains("BROKEN  ACCURACY", output);
        Assert.Matches("UNBLOCKED .* first state.* EventuallyAlways", output);
        Assert.Contains("node 2's read never ends", output);
        Assert.Contains("Dropping.Start drops the result of SetTimer", output);
        Assert.Contains("FromZero.Start compares node with 0", output);
    }

    [Fact]
    public async Task A_protocol_gets_our_commands_and_its_page()
    {
        Assert.Contains("fixpoint",
            await new Consumer(feed, "Commands", "Reference.Checking.Tools", ("Reference.Coyote", feed.Version))
                .WithCopyOf("examples/Paxos/Paxos.cs").WithCopyOf("examples/PaxosTools/Program.cs")
                .Run("explore", "paxos"));

        await using var page =
            new BackgroundProcess("dotnet", feed.At("Commands/bin/Debug/net11.0/Commands.dll"), "show", "stubborn");
        var site = await page.UntilItPrints(@"http://\S+");
        Assert.Contains("Prepare { Ballot = 1 }", await Operator.Http.GetStringAsync(site));
        Assert.Contains(".lifelines", await Operator.Http.GetStringAsync(site + "play.css"));
    }

    [Fact]
    public async Task A_replicated_counter_keeps_its_value_between_runs()
    {
        var counter = new Consumer(feed, "Replicated", "Reference.Ensemble")
            .With("Program.cs", Consumer.Examples("zab.md", "Replicate a state machine").Single());

        Assert.Equal("5\n", await counter.Run());
        Assert.Equal("10\n", await counter.Run());
    }

    [Fact]
    public async Task A_core_sends_its_vote() => Assert.StartsWith("→2 ",
        await new Consumer(feed, "Core", "Reference.Zab")
            .With("Program.cs", Consumer.Examples("cores.md", "Step a core").Single()).Run());

    [Fact]
    public async Task The_example_for_Coyote_passes() => Assert.Matches("Failed: +0, Passed: +1,",
        await new Consumer(feed, "Races", "Reference.Coyote", Consumer.Xunit)
            .WithTests("Xunit", Consumer.Examples("coyote.md", "Write a test").Single())
            .With("Account.cs", "class Account { public int Balance; "
                + "public void Deposit(int amount) => Interlocked.Add(ref Balance, amount); }").Test());

    private static string EmptyChecks => """
        using Reference.Checking.Messaging;
        using Reference.Kernel;

        abstract class Empty() : TimedProtocol<int, string>(nodes: 2)
        {
            public static void TryAll()
            {
                foreach (var protocol in new Empty[] { new Blocking(), new Reading(), new Dropping(), new FromZero() })
                    try { protocol.Explore(Console.Out); }
                    catch (InvalidOperationException refusal) { Console.WriteLine(refusal.Message); }
            }
            public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [];
            public override Step<int, Send> Start(int node) => new(0, ToAll("prepare"));
            public override Step<int, Send> Receive(int node, int state, int from, string message) => new(1, []);
        }
        class Blocking : Empty
        {
            public override IReadOnlyList<ProgressProperty<IReadOnlyList<int>>> Eventually =>
                [new("UNBLOCKED", "no participant stays prepared", nodes => !nodes.Contains(1))];
        }
        class Reading : Empty
        {
            public override SequentialObject<string> Linearizable => SequentialObject<string>.Of("", (v, _) => (v, v));
            public override Step<int, Send> Start(int node) => new(0, node == 2 ? [BeginOperation("read")] : []);
        }
        class Dropping : Empty
        {
            public override Step<int, Send> Start(int node) { SetTimer("t", TimeSpan.Zero); return base.Start(node); }
        }
        class FromZero : Empty
        {
            public override Step<int, Send> Start(int node) => new(0, node == 0 ? ToAll("prepare") : []);
        }
        """;

    private static string ClusterTests => Consumer.Examples("testing.md", "Write a test").Single();

    private async Task AssertClusterTestsPass(string name, string space, (string, string)[] framework, string tests) =>
        Assert.Matches("Failed: +0, Passed: +3,",
            await new Consumer(feed, name, "Reference.Testing", [.. framework, ("Confluent.Kafka", "2.16.0")])
                .WithTests(space, tests).WithSystemLibrdkafka()
                .WithCopyOf("tests/integration/Clients/NativeKafkaLibrary.cs").Test());
}
