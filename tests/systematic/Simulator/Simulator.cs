using Reference.Deterministic;
using Reference.Deterministic.Rewriting;
using Reference.Deterministic.Runs;
using Reference.Deterministic.Scheduling;
using Reference.Deterministic.SpecialClients;
using Reference.Deterministic.Watching;
using GroupProtocols = Reference.Chaos.GroupProtocols;
using Plan = Reference.Deterministic.Runs.Plan;

namespace Reference.Systematic.Deterministic;

/// <summary>Tests whole simulated clusters. All tests share a few <c>Simulator</c> objects, because each new one
/// takes seconds to compile the server code.</summary>
public class SimulatorTests
{
    internal static readonly Simulator Correct = new();

    /// <summary>Each plan names the one bug that takes effect.</summary>
    private static readonly Lazy<Simulator> Planted = new(() =>
        new([
            .. PlantedBug.Named("early-ack", "lost-wake-up"), .. PlantedBug.OfSlowCalls, .. PlantedBug.OfDuties,
            .. PlantedBug.OfOperation,
        ]));

    [Fact]
    public void Two_runs_of_one_plan_are_identical_and_correct()
    {
        var plan = new Plan(1, 1, BrokersFlush: true,
            [new(0, 100, FaultKind.EmptyDisk, 1), new(500, 100, FaultKind.PowerLoss, 4)]);
        var runs = Correct.RunAll(Enumerable.Repeat(plan, 2));
        Assert.Empty(runs[^1].Findings);
        Assert.Single(runs.DistinctBy(run => (run.Digest, run.Steps)));
        Assert.InRange(runs[0].Theorems.ZabStepsWithDuties, 1, runs[0].Theorems.ZabSteps);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void A_server_rejoins_after_a_power_failure() =>
        Assert.Empty(Correct.Run(new(1, 1, BrokersFlush: false, [new(0, 100, FaultKind.PowerLoss, 1)])).Findings);

    [Fact, Trait("Tier", "Full")]
    public void Without_flushes_a_power_failure_loses_records_and_the_theorems_cover_what_follows()
    {
        var plan = new Plan(1, 1, BrokersFlush: false, [new(2000, 100, FaultKind.PowerLoss, 4)])
        {
            Mix = new(FaultFocus.Brokers, 0, ZnodeMs: 500, SnapCount: 300, 0)
            {
                Shape = ClusterShape.OneEnsembleServer,
            },
            HasDefaultTopics = true,
        };

        // Whether the broker holds records that no other has depends on the seed.
        var run = Enumerable.Range(1, 20).Select(seed => Correct.Run(plan with { Seed = seed }))
            .First(tried => tried.HasFailed || tried.Theorems.RecordsLost > 0);

        Assert.Empty(run.Findings);
        Assert.True(run.Theorems is { LastResorts: > 0, RecordsLost: > 0, CommitsAfterLastResort: > 0 },
            string.Join('\n', run.Theorems.Describe()));
        Assert.Empty(run.Theorems.Ensemble.Outside);
        // Each run ends with a topic that is deleted and created again.
        Assert.Equal([Assumption.NoDeletedTopic], run.Theorems.Partitions.Outside.Keys);
    }

    [Theory, InlineData(20), InlineData(44), InlineData(60), Trait("Tier", "Full"), Trait("Rule", "REPL-FETCH-8")]
    public void A_follower_acknowledges_promptly_after_a_slow_flush(int ms) =>
        Assert.Empty(Correct.Run(new(1, 0, BrokersFlush: true, []) { DiskSlownessMs = ms }).Findings);

    [Fact, Trait("Tier", "Full")]
    public void A_broker_recovers_from_a_flipped_bit() =>
        Assert.Empty(Correct.Run(new(1, 1, BrokersFlush: false, [new(0, 100, FaultKind.RottenDisk, 4)])).Findings);

    [Fact, Trait("Rule", "LOG-DIR-2"), Trait("Tier", "Full")]
    public void A_broker_recovers_from_losing_one_of_two_log_folders()
    {
        Fault[] faults = [new(12_000, 100, FaultKind.EmptyDisk, 4), new(12_500, 100, FaultKind.PowerLoss, 5)];
        Assert.Empty(Correct.Run(new(1, 1, BrokersFlush: true, [.. faults]) { HasTwoLogDirs = true }).Findings);
    }

    [Fact, Trait("Rule", "CTRL-REG-4"), Trait("Tier", "Full")]
    public void A_broker_with_a_new_disk_waits_for_its_id_while_the_ensemble_has_no_leader()
    {
        Fault newDisk = new(0, 100, FaultKind.EmptyDisk, 5), silentLeader = new(4500, 15_000, FaultKind.Isolation, 3);
        Assert.Empty(Correct.Run(new(1, 1, BrokersFlush: false, [newDisk, silentLeader])).Findings);
    }

    [Fact, Trait("Tier", "Nightly")]
    [Trait("Rule", "CTRL-REG-9"), Trait("Rule", "ZAB-LINK-2"), Trait("Rule", "REPL-FETCH-7")]
    public void Each_writer_goes_on_beside_half_dead_servers() =>
        Assert.Empty(Correct.Run(Plan.Draw(seed: 1, minutes: 30).First(plan => plan.Mix?.Focus == FaultFocus.HalfDead))
            .Findings);

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-DISC-11")]
    public void Leaders_catch_up_by_DIFF_TRUNC_and_SNAP()
    {
        var runs = Correct.RunAll([.. Plan.Draw(seed: 1, minutes: 102).Where(plan => plan.Mix!.HasFiveVoters)]);

        Assert.Empty(runs[^1].Findings);
        Assert.All(["Diff", "Trunc", "Snap"],
            by => Assert.Contains(runs, r => r.Covered.Contains($"catch-up by {by}")));
    }

    [Fact, Trait("Tier", "Nightly")]
    public void Calls_that_hang_crawl_fail_or_end_their_process_break_no_promise_and_repeat_exactly()
    {
        var plans = Plan.Draw(seed: 1, minutes: 1000).Where(plan =>
            plan is { Mix: { Focus: FaultFocus.Calls, Shape: ClusterShape.OneEnsembleServer }, HasTwoLogDirs: true });

        var runs = Correct.RunAll([plans.First(), plans.First()]);
        Assert.Single(runs.DistinctBy(run => (run.Digest, run.Steps)));
        // Which faults hit a call depends on the schedule, so one run may lack a kind.
        foreach (var next in plans.Skip(1).Take(3).TakeWhile(_ => Missing().Any())) runs.Add(Correct.Run(next));

        Assert.Empty(runs.SelectMany(run => run.Findings));
        Assert.Empty(Missing());

        IEnumerable<IoFaultKind> Missing() => Enum.GetValues<IoFaultKind>().Where(mishap =>
            !Correct.Places.Any(place => runs.Exists(run => run.Covered.Contains(place.With(mishap)))));
    }

    [Theory]
    [InlineData("Broker/Segment.Dispose: Dispose"), InlineData("Broker/PooledFile.RetireAsync: FlushAsync")]
    [InlineData("Ensemble/AtomicFile.Write: Rename"), InlineData("Broker/LeaderFetcher.FetchAsync: Send")]
    public void A_call_to_a_disk_or_a_link_is_a_place_for_faults(string name) =>
        Assert.Single(Correct.Places, place => place.Name == name);

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "LIMIT-DISK-8")]
    public void Writes_that_stay_behind_in_a_slow_move_are_found() => Assert.Contains("a stalled log directory",
        FirstFinding(new(1, 1, BrokersFlush: false,
            [.. Enumerable.Range(0, 5).Select(i => new Fault(10_000 * i, 8000, FaultKind.SlowMove, 4 + i % 3))])
        {
            Bug = "stranded-writes",
            HasTwoLogDirs = true,
        }));

    [Fact, Trait("Tier", "Full"), Trait("Rule", "ZAB-LINK-3")]
    public void A_slow_link_that_counts_as_silent_is_found() => Assert.Contains("doesn't get 60,000 bytes",
        FirstFinding(new(1, 1, BrokersFlush: false, [new(0, 0, FaultKind.ThinLinks, 1)])
        {
            Bug = "deaf-link",
            Mix = new(FaultFocus.HalfDead, 0, ZnodeMs: 500, SnapCount: 300, 0) { Shape = ClusterShape.NoBrokers },
        }));

    [Fact]
    public void A_saved_report_is_recognized_and_contains_the_failed_plan()
    {
        var file = Path.GetTempFileName();
        var plan = Plan.Draw(seed: 1, minutes: 1).Single() with { DiskSlownessMs = 60 };
        Assert.False(Report.IsReport(file));

        (Report.Of(int.MaxValue, bug: null, []) with { Failure = plan }).Save(file);

        Assert.True(Report.IsReport(file));
        Assert.Equivalent(plan, Report.LoadFailed(file).Failure);
        File.Delete(file);
    }

    [Fact, Trait("Tier", "Full")]
    public void An_acknowledgement_before_the_flush_is_found()
    {
        var failed = Enumerable.Range(1, 20)
            .Select(seed => Planted.Value.Run(new(seed, 1, BrokersFlush: false, []) { Bug = "early-ack" }))
            .First(run => run.HasFailed);
        Assert.Contains("a power failure would leave", string.Concat(Timeline.Of(failed, withLogs: false)));
    }

    [Fact, Trait("Tier", "Nightly")]
    public void A_lost_wake_up_is_found_and_shrunk_to_a_run_without_faults()
    {
        var plan = new Plan(1, 1, BrokersFlush: true, [new(0, 100, FaultKind.ClockJump, 4)]) { Bug = "lost-wake-up" };
        var shrunk = Planted.Value.Shrink(Planted.Value.Run(plan));
        Assert.Matches("a flush was due|a server sleeps although it has work", shrunk.Findings[0]);
        Assert.Empty(shrunk.Plan.Faults);
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Misbehaving_clients_and_many_faults_break_no_promise()
    {
        var run = Correct.Run(Plan.Draw(seed: 1, minutes: 1).Single());
        Assert.Empty(run.Findings);
        Assert.InRange(run.Minutes.Single().Acknowledged, 300, long.MaxValue);
        Assert.InRange(Correct.Rules.Intersect(run.Covered).Count(), Correct.Rules.Count * 3 / 4, Correct.Rules.Count);
        string[] ofSecurity = ["SEC-SASL-4", "SEC-SASL-6", "SEC-ACL-13", "SEC-QUOTA-4", "SEC-ZK-3"];
        // Which logins get through a minute's faults depends on the seed.
        var missing = ofSecurity.Except(run.Covered).ToHashSet();
        for (var seed = 2; seed <= 5 && missing.Count > 0; seed++)
            missing.ExceptWith(Correct.Run(Plan.Draw(seed, minutes: 1).Single()).Covered);
        Assert.Empty(missing);
    }

    [Fact, Trait("Tier", "Full")]
    public void A_group_under_faults_uses_the_consumer_protocol_and_changes_its_protocol_both_ways()
    {
        // Without special clients, only the ordinary consumers can reach these rules.
        var plans = Plan.Draw(seed: 1, minutes: 200)
            .Where(plan => plan.Mix is { Protocols: GroupProtocols.Mixed, Focus: FaultFocus.Brokers })
            .Select(plan => plan with { Mix = plan.Mix! with { Visitors = 0 } });
        HashSet<string> missing =
        [
            "GROUP-MEMBER-11", "GROUP-MEMBER-12", "GROUP-MEMBER-13", "GROUP-CONSUMER-9", "GROUP-CONSUMER-10",
            "GROUP-MIGRATE-1", "GROUP-MIGRATE-2", "GROUP-MIGRATE-3", "GROUP-MIGRATE-4",
        ];

        foreach (var run in plans.TakeWhile(_ => missing.Count > 0).Select(Correct.Run))
        {
            Assert.Empty(run.Findings);
            missing.ExceptWith(run.Covered);
        }

        Assert.Empty(missing);
    }

    [Fact, Trait("Tier", "Full")]
    public void Servers_that_are_cut_off_serve_reads_and_rejoin_with_an_observer()
    {
        Fault[] splits =
        [
            new(0, 15_000, FaultKind.Isolation, 1, Plan.Clients),
            new(0, 15_000, FaultKind.Isolation, Plan.FourthServer, Plan.Clients),
        ];
        var mix = new SwarmConfig(FaultFocus.Ensemble, (int)ClientKinds.ReadOnlyModeClient,
            ZnodeMs: 200, SnapCount: 50, EnsembleSlownessMs: 0)
        {
            Fourth = FourthServerRole.Observer,
            HasReadOnlyMode = true,
        };

        var run = Correct.Run(new(1, 1, BrokersFlush: false, [.. splits]) { Mix = mix });

        Assert.Empty(run.Findings);
        Assert.Empty(new[] { "ZAB-OBS-2", "COORD-RO-2", "COORD-RO-3", "COORD-RO-4" }.Except(run.Covered));
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("C3", "ZAB-INV-8"), InlineData("C11", "COORD-INV-15"), InlineData("D10", "REPL-INV-15")]
    [InlineData("D16", "careless-0 took sequence number"), InlineData("E7", "a Heartbeat succeeded")]
    [InlineData("E14", "an invented controller epoch"), InlineData("D6", "CTRL-INV-13")]
    [InlineData("H5", "after its token has expired"), InlineData("H20", "the response of another connection")]
    public void A_bug_of_the_zoo_is_found(string bug, string finding) => Assert.Contains(
        Plan.Draw(seed: 1, minutes: 100).SelectMany(plan => Correct.Run(plan with { Bug = bug }).Findings),
        found => found.Contains(finding, StringComparison.Ordinal));

    [Fact]
    public void Work_from_another_thread_ends_the_run()
    {
        var scheduler = new Scheduler(seed: 1);
        var other = new Thread(() => scheduler.After(0, () => { }));
        other.Start();
        other.Join();
        Assert.Contains("a thread that the scheduler doesn't control", scheduler.Failure);
    }

    internal static string FirstFinding(Plan plan) =>
        FirstFindingAmong(Enumerable.Range(1, 50).Select(seed => plan with { Seed = seed }));

    internal static string FirstFindingAmong(IEnumerable<Plan> plans) =>
        plans.Select(Planted.Value.Run).First(run => run.HasFailed).Findings[0];
}
