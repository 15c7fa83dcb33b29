using Reference.Deterministic.Rewriting;
using Reference.Simulation;

namespace Reference.Systematic.Coyote;

/// <summary>Runs brokers, controller and ensemble together under Coyote. All tests share one search, because each new
/// one compiles the servers again.</summary>
public class ClusterScenarioTests(ITestOutputHelper output)
{
    private const int MaxSchedules = 200;

    /// <summary>The batch of schedules that finds a bug, if the first doesn't. The search begins there, and still tries
    /// all others, so a stale entry only costs time. Each test prints the batch that has found its bug.</summary>
    private static readonly Dictionary<string, int> LuckyBatches = new() { ["D8"] = 1, ["D12"] = 4 };

    private static readonly Lazy<ScheduleSearch> Shared =
        new(() => new([.. PlantedBug.All, .. PlantedBug.OfStorage, .. PlantedBug.OfDeadlines]));

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("failover", "D1", "delay", "CTRL-INV-13", "REPL-INV-10")]
    [InlineData("failover", "E2", "pct", "CTRL-INV-13", "HOST-HEAL", "REPL-INV-10")]
    [InlineData("failover", "D12", "pct", "HOST-LOST", "REPL-INV-11")]
    [InlineData("failover", "early-broker-ack", "pct", "HOST-LOST", "REPL-INV-10", "REPL-INV-11")]
    [InlineData("epoch", "B3", "delay", "ZAB-INV-7", "ZAB-INV-14")]
    [InlineData("epoch", "D8", "pct", "CTRL-INV-2", "REPL-INV-17")]
    [InlineData("epoch", "E1", "pct", "CTRL-INV-8", "HOST-HEAL")]
    [InlineData("epoch", "unflushed-epoch", "delay", "HOST-DISK")]
    [InlineData("heartbeat", "C5", "pct", "ZAB-INV-18")]
    [InlineData("heartbeat", "E5", "delay", "GROUP-INV-7", "HOST-DEADLINE")]
    [InlineData("heartbeat", "E6", "pct", "GROUP-INV-8")]
    [InlineData("heartbeat", "late-alarm", "delay", "HOST-DEADLINE")]
    [InlineData("half-dead", "C19", "pct", "ZAB-TIME-6")]
    [InlineData("half-dead", "E20", "pct", "CTRL-TIME-1", "CTRL-TIME-2")]
    [InlineData("half-dead", "E23", "pct", "CTRL-TIME-1")]
    [InlineData("half-dead", "dead-peer-link", "pct", "ZAB-TIME-6")]
    [InlineData("half-dead", "dead-fetch", "pct", "CTRL-TIME-1", "CTRL-TIME-2")]
    [InlineData("half-dead", "hung-leader", "pct", "CTRL-TIME-1")]
    [InlineData("half-dead", "untold-leader", "pct", "REPL-ROLE-5", "CTRL-TIME-1")]
    [InlineData("cut-follower", "short-session", "pct", "CTRL-TIME-2")]
    public void A_scenario_finds_a_bug_and_replays_it(
        string scenario, string bug, string strategy, params string[] rules)
    {
        var first = LuckyBatches.GetValueOrDefault(bug);
        var found = Search(new(scenario, bug), strategy, MaxSchedules, firstBatch: first);
        var batch = (first + (found.Schedules - 1) / ScheduleSearch.PerBatch) % BatchesOf(MaxSchedules);
        output.WriteLine($"found in batch {batch}, after {found.Schedules} schedules");

        Assert.Contains(bug, ClusterScenario.All.Single(s => s.Name == scenario).Bugs);
        Assert.Contains(found.Failure?.Broken.Invariant, rules);
        Assert.Empty(found.Uncontrolled);
        AssertReplays(found);
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("failover"), InlineData("epoch"), InlineData("heartbeat"), InlineData("half-dead")]
    public void Without_a_bug_a_scenario_is_clean(string scenario) =>
        AssertClean(Search(new(scenario), "pct", 5).Then(Search(new(scenario), "delay", 5, seed: 2)), schedules: 10);

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("failover", "failed over")]
    [InlineData("epoch", "stale leader", "late ISR write", "stale controller", "stale ensemble leader")]
    [InlineData("heartbeat", "busy member", "stuck member", "dead member", "silent broker", "silent ensemble leader")]
    [InlineData("half-dead", "stalled server", "stalled broker", "refused broker", "severed leader", "hidden leader",
        "dead links between servers", "dead links between brokers")]
    public void Without_a_bug_a_scenario_is_clean_and_reaches_its_goals(string scenario, params string[] goals)
    {
        var result = Search(new(scenario), "pct", 20).Then(Search(new(scenario), "delay", 20, seed: 2));

        AssertClean(result, schedules: 40);
        Assert.Empty(goals.Except(result.Reached.Keys));
    }

    [Fact, Trait("Tier", "Full")]
    public void A_default_session_outlasts_a_follower_that_is_cut_off() =>
        AssertClean(Search(new("cut-follower"), "pct", 8), schedules: 8);

    [Fact, Trait("Tier", "Full")]
    public void Threads_of_a_broker_can_switch_at_locks()
    {
        var plain = Search(new("failover"), "random", 2);
        var switching = Search(new("failover", Locks: true), "random", 2);

        AssertClean(switching, schedules: 2);
        Assert.True(switching.Choices * plain.Steps > plain.Choices * switching.Steps, "locks added no choices");
    }

    [Fact, Trait("Tier", "Nightly")]
    public void The_explorer_tries_every_order_of_the_small_scenario()
    {
        var all = Shared.Value.Exhaust(new(ClusterScenario.Small), seed: 1);

        Assert.Null(all.Failure?.Broken);
        Assert.Equal(all.Schedules, all.Reached["healed"]);
        Assert.InRange(all.Reached["acknowledged writes"], 1, 2 * all.Schedules - 1);
    }

    [Fact, Trait("Tier", "Full")]
    public void The_explorer_finds_an_early_acknowledgement_and_Coyote_replays_it()
    {
        var found = Shared.Value.Exhaust(new(ClusterScenario.Small, "early-ack"), seed: 1);

        Assert.Equal("HOST-DISK", found.Failure?.Broken.Invariant);
        AssertReplays(found);
    }

    [Fact, Trait("Tier", "Full")]
    public void Coyote_orders_the_threads_of_the_storage()
    {
        var clean = Search(new("storage"), "random", 5);
        var found = Search(new("storage", "stale-producers"), "pct", MaxSchedules);

        Assert.True(clean.Failure is null, $"{clean.Failure?.Broken}");
        Assert.True(clean.Choices > 0 && clean.Reached.ContainsKey("power failure"));
        Assert.StartsWith("STORE-", found.Failure?.Broken.Invariant);
        AssertReplays(found);
    }

    [Fact, Trait("Tier", "Full")]
    public void A_saved_schedule_passes_once_its_bug_is_gone()
    {
        var saved = Search(new("hosts-disk", "early-ack"), "pct", MaxSchedules).Failure!;

        Assert.Null(Shared.Value.Replay(saved with { Trial = saved.Trial with { Bug = null } }).Failure);
    }

    /// <summary>Runs one batch at a time, because a second processor would finish a needless one after a failure.
    /// </summary>
    internal static ScheduleTotals Search(
        SearchTarget trial, string strategy, int schedules, uint seed = 1, int firstBatch = 0)
    {
        var (total, batches) = (ScheduleTotals.None, BatchesOf(schedules));
        for (var tried = 0; tried < batches && total.Failure is null; tried++)
        {
            var batch = (firstBatch + tried) % batches;
            total = total.Then(Shared.Value.Search(trial, strategy, seed, schedules, new(batch, batches))[batch]);
        }
        return total;
    }

    private static int BatchesOf(int schedules) => (schedules + ScheduleSearch.PerBatch - 1) / ScheduleSearch.PerBatch;

    internal static void AssertClean(ScheduleTotals result, int schedules)
    {
        Assert.True(result.Failure is null, $"{result.Failure?.Broken}");
        Assert.Empty(result.Uncontrolled);
        Assert.Equal(schedules, result.Reached["healed"]);
    }

    private static void AssertReplays(ScheduleTotals found)
    {
        var file = Path.GetTempFileName();
        new SearchReport(found.Failure!.Trial, "pct", 1, MaxSchedules, found).Save(file);
        var again = Shared.Value.Replay(SearchReport.LoadFailure(file)).Failure;
        File.Delete(file);

        Assert.Equal(found.Failure.Broken, again?.Broken);
        Assert.Equal(found.Failure.Lines, again!.Lines);
    }
}
