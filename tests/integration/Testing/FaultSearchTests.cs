using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Testing;
using Reference.Testing.Faults;
using TestResult = Reference.Testing.Faults.TestResult;

namespace Reference.Integration.Testing;

/// <summary>Tests how a search chooses its cases, and what it makes of their results.</summary>
public sealed class FaultSearchTests
{
    private const FaultKind Lost = FaultKind.LostRequest | FaultKind.LostResponse;

    [Fact]
    public async Task A_case_names_its_request_without_the_generated_parts_of_a_name()
    {
        var runs = 0;
        var report = await SearchAsync(log =>
        {
            log.Add(Request("Produce", $"orders-{(char)('a' + runs++)}"));
            return log.Add(Request("create", $"/locks/{Guid.NewGuid()}-lock-0000000001")) == FaultKind.LostResponse;
        });

        Assert.Empty(report.NeverStruck);
        Assert.Equal("lost-response:create:1:/locks/*-lock-*", $"{report.Findings.Single().Single().Faults.Single()}");
    }

    [Fact]
    public async Task Repeated_heartbeats_add_no_cases()
    {
        var report = await SearchAsync(log =>
        {
            for (var i = 0; i < 50; i++) log.Add(Request("Heartbeat", "billing") with { IsPeriodic = true });
            return false;
        });

        Assert.Equal((0, 2), (report.ExitCode, report.Cases));
    }

    [Fact]
    public async Task A_small_budget_reaches_each_kind_of_request_and_the_last_one_and_says_what_it_left_out()
    {
        var report = await SearchAsync(log =>
        {
            var last = Enumerable.Range(0, 1000).Select(i => log.Add(Request("create", $"/items/{i}"))).ToList()[^1];
            return last == FaultKind.LostRequest | log.Add(Request("delete", "/items")) == FaultKind.LostRequest;
        }, maxCases: 10);

        Assert.Equal(["lost-request:delete:1:/items", "lost-request:create:1:/items/999"],
            report.Findings.Single().Select(failure => $"{failure.Faults.Single()}"));
        Assert.Contains("Left out: 1992 cases. Raise the budget.", report.Lines(_ => ""));
    }

    [Fact]
    public async Task Pairs_strike_at_the_retry_that_the_first_fault_has_caused()
    {
        static bool FailsTwice(RunLog log) =>
            Enumerable.Range(0, 2).All(_ => log.Add(Request("Produce", "orders")) == FaultKind.LostRequest);

        Assert.Equal(0, (await SearchAsync(FailsTwice)).ExitCode);
        Assert.Equal(["lost-request:Produce:1:orders", "lost-request:Produce:2:orders"],
            (await SearchAsync(FailsTwice, pairs: true)).Findings.Single().Single().Faults.Select(fault => $"{fault}"));
    }

    [Fact]
    public async Task A_failure_that_does_not_repeat_is_called_flaky_and_is_no_finding()
    {
        var hits = 0;
        var report = await SearchAsync(log => log.Add(Request("Produce", "orders")) != FaultKind.None && ++hits == 1);

        Assert.Equal(2, report.ExitCode);
        Assert.Empty(report.Findings);
        Assert.Contains(report.Lines(_ => ""), line => line.StartsWith("The test is flaky", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_fault_at_a_request_that_does_not_come_again_is_listed_as_never_struck()
    {
        var runs = 0;
        var report = await SearchAsync(log =>
        {
            log.Add(Request("Produce", "orders"));
            if (runs++ == 0) log.Add(Request("Produce", "orders"));
            return false;
        });

        Assert.Equal(0, report.ExitCode);
        Assert.Contains("    lost-request:Produce:2:orders", report.Lines(_ => ""));
    }

    [Fact]
    public void A_report_shows_Javas_exception_and_the_tests_own_frame_but_no_log_lines()
    {
        string[] output =
        [
            "Exception in thread \"main\" [main] INFO State change: SUSPENDED", "KeeperException: ConnectionLoss",
            .. Enumerable.Range(1, 9).Select(i => $"\tat Library.call(Library.java:{i})"), "\tat T.main(T.java:7)",
            "[thread] WARN EndOfStreamException",
        ];

        var (_, headline, lines) = new RunResult([], [], new("exit code 1", output), default).MessageBeside([]);

        Assert.Equal("KeeperException: ConnectionLoss", headline);
        Assert.Equal([headline, "\tat T.main(T.java:7)"], lines.Where(line => !line.Contains("Library")));
    }

    [Fact]
    public async Task SearchFaultsAsync_finds_a_retried_create_and_reports_the_tests_exception()
    {
        var found = await Assert.ThrowsAsync<FaultSearchException>(() => TestCluster.SearchFaultsAsync(
            async (cluster, _) =>
            {
                await using var client = await cluster.ConnectAsync();
                while (await Record.ExceptionAsync(
                    () => client.CreateAsync("/job-", default, CreateMode.PersistentSequential)) is not null)
                    await client.WaitConnectedAsync(30_000);
                await using var observer = await ConnectAsync(cluster.UndisturbedZooKeeper);
                Assert.Single(await observer.GetChildrenAsync("/"), name => name.StartsWith("job-"));
            },
            new() { Cluster = new() { Brokers = 0 }, Faults = ["lost-response", "lost-request"] }));

        Assert.True(found.HasFinding, found.Message);
        Assert.Contains("Assert.Single() Failure", found.Message);
        Assert.Contains("""new FaultSearchOptions { Case = ["lost-response:create:1:/job-"] }""", found.Message);
        Assert.DoesNotContain("lost-request", found.Message);
    }

    [Fact]
    public async Task After_a_cut_off_a_second_instance_runs_without_the_first_ones_session()
    {
        var instances = 0;
        await TestCluster.SearchFaultsAsync((cluster, _) => cluster.RunApplicationAsync(async app =>
        {
            Interlocked.Increment(ref instances);
            await using var client = await ConnectAsync(app.ZooKeeper);
            await client.CreateAsync("/leader", default, CreateMode.Ephemeral);
        }), new() { Cluster = new() { Brokers = 0 }, Case = ["cut-off-after:create:1:/leader"] });

        Assert.Equal(3, instances);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_run_that_hangs_is_cancelled_and_is_a_finding()
    {
        var found = await Assert.ThrowsAsync<FaultSearchException>(() => TestCluster.SearchFaultsAsync(
            async (cluster, ended) =>
            {
                await using var client = await cluster.ConnectAsync();
                if (await Record.ExceptionAsync(() => client.CreateAsync("/a", default)) is not null)
                    await Task.Delay(Timeout.Infinite, ended);
            },
            new() { Case = ["lost-request:create:1:/a"], Timeout = TimeSpan.FromSeconds(8) }));

        Assert.Contains("the test hangs when the first create of znode /a is lost", found.Message);
    }

    private static async Task<ZooKeeperClient> ConnectAsync(string address)
    {
        var client = new ZooKeeperClient(
            new() { Connect = address }, TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(30_000);
        return client;
    }

    private static ClientRequest Request(string name, string subject) => new(name, "topic", subject, Lost);

    /// <summary>Searches a test that needs no cluster, because it tells the log about its requests itself.</summary>
    private static async Task<SearchReport> SearchAsync(
        Func<RunLog, bool> fails, bool pairs = false, int? maxCases = null)
    {
        var search = new FaultSearch(SearchSettings.Of([], pairs, maxCases, [], null), (faults, _, _) =>
        {
            var log = new RunLog(faults);
            TestResult result = fails(log) ? new("exit code 1", ["AssertionError"]) : new(null, []);
            return Task.FromResult(new RunResult(faults, log.Requests, result, TimeSpan.Zero));
        });
        await search.RunAsync(default);
        return search.Report;
    }
}
