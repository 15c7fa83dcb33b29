using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Systematic.Replication.Replicas;
using Reference.Worlds.Clusters;
using Reference.Worlds.Partitions;
using Reference.Worlds.Zoo;
using static Reference.Systematic.Replication.Replicas.Given;
using C = Reference.Replication.Controllers;

namespace Reference.Systematic.Models;

[Trait("Rule", "REPL-INV-30")]
public class PartitionJudgeTests
{
    [Theory]
    [InlineData("D1", "CutsOnAnAnswer"), InlineData("D3", "QuestionIsOfThisEpoch"), InlineData("D7", "ProposedHaveIt")]
    [InlineData("D13", "SuspectHasLeft"), InlineData("E17", "ControllerKeepsEnough")]
    [InlineData("E3", "IsNotOvertaken"), InlineData("E13", "RegistrationIsOwn"), InlineData("E15", "IsForThisLife")]
    [InlineData("E14", "ControllerWasElected"), InlineData("E16", "ReportsItsLosses")]
    [InlineData("D18", "NotesTheFetch"), InlineData("E23", "ElectsAtOnce")]
    [InlineData("E36", "SuspectHasLeft"), InlineData("E37", "ControllerKeepsEnough")]
    [InlineData("F17", "CopyMissesNothing")]
    public void The_proved_model_names_the_condition_that_a_known_bug_violates(string id, string guard)
    {
        var found = ZooBugs.Find(id)!.JudgedByModel()!.Search(1, Effort.Default with { Workers = 1 }).Found;
        Assert.Contains($"guard {guard}", found?.Broken.Facts);
    }

    [Fact]
    public void A_simulation_checks_each_step_against_the_proved_model_by_default() =>
        Assert.Contains("LeaderKeepsEnough", Walk(me => new ForgetsTheEligible(me), [])?.Broken.Facts);

    [Theory]
    [InlineData(typeof(ServesSuspects), "AssignsOnlyCleared"), InlineData(typeof(BelievesItsPlans), "SendsOnlyStored")]
    [InlineData(typeof(SuspectsTheDead), "ControllerKeepsEnough")]
    public void The_models_catch_a_controller_whose_cached_state_is_wrong(Type wrong, string guard)
    {
        var setup = ClusterWorlds.Cluster(Reference.Checking.Rules.Correct.With(wrong), [PartitionJudge.Invariant],
            brokers: 2, controllers: 1);
        var found = SimulatedRuns.Run("cluster", () => ClusterWorld.Start(setup), 1, 200).Found;
        Assert.Contains(guard, found?.Broken.Facts);
    }

    [Fact]
    public void The_model_catches_a_follower_that_does_not_write_leader_epochs_to_disk() =>
        Assert.Contains("it has written", Walk(me => new SavesNoEpoch(me), [PartitionJudge.Invariant])?.Broken.Facts);

    [Fact]
    public void A_subclass_that_commits_more_cautiously_is_safe_and_has_our_duties_only_on_request()
    {
        Assert.Null(Walk(me => new Cautious(me), []));
        Assert.Matches("CommitsWhatAllHave|AddsWhoCaughtUp|KeepsThoseInSync",
            Walk(me => new Cautious(me), [PartitionJudge.Invariant])?.Broken.Facts);
    }

    [Fact, Trait("Rule", "REPL-ISR-8")]
    public void The_model_refuses_an_ISR_expansion_to_a_follower_whose_log_was_never_compared()
    {
        var (state, input) = (Leader([new(1), new(2)]).After(Fetch(2, 5), new LogStartMoved(5)), Fetch(3, 5));
        Assert.Null(PartitionJudge.Refuses(Given.Rules, state, input, state.Take(input)));

        var wrong = new TrustsUncomparedLogs(new(1)).Take(state, input);
        Assert.Contains("the guard JoinerIsComparable refuses write isr [1,2,3]",
            $"{PartitionJudge.Refuses(Given.Rules, state, input, wrong)}");
    }

    [Fact, Trait("Rule", "REPL-EPOCH-3")]
    public void The_model_allows_a_leader_whose_disk_still_has_the_epochs_of_deleted_records()
    {
        var state = Recovered(Log(9, At(0, 0), At(1, 3)) with { Start = 5 });
        var input = new LeaderAndIsrReceived(State(1, 3, All), All, 1000);
        Assert.Null(PartitionJudge.Refuses(Given.Rules, state, input, state.Take(input)));
    }

    [Fact, Trait("Rule", "REPL-ROLE-1")]
    public void The_model_allows_a_stopped_leader_to_resume_with_a_newer_state_than_the_command_has()
    {
        var state = Leader().After(new LeaderAndIsrReceived(State(1, 3, [new(1), new(2)], version: 8), All, 2000),
            new StopReplicaReceived(new(3), Delete: false));
        var input = new LeaderAndIsrReceived(State(1, 3, All, version: 7), All, 3000);
        Assert.Null(PartitionJudge.Refuses(Given.Rules, state, input, state.Take(input)));
    }

    [Fact]
    public void The_model_allows_a_late_ISR_write_confirmation_after_a_newer_partition_state() => Assert.Null(
        Reference.Specifications.Catalog.SpecifiedWorlds.All.Single(world => world.Name == "spec-replica")
            .Unguarded(new(Reference.Checking.Rules.Correct, [])).Simulate(1150763216, 20, stepsPerRun: 1000).Found);

    [Fact, Trait("Rule", "CTRL-LEAD-12"), Trait("Tier", "Full")]
    public void The_model_allows_the_election_of_a_log_that_was_compared_but_not_electable() => Assert.Null(
        Reference.Specifications.Catalog.SpecifiedWorlds.All.Single(world => world.Name == "spec-disks")
            .Unguarded(new(Reference.Checking.Rules.Correct, [])).Simulate(408578588, 20, stepsPerRun: 1000).Found);

    [Fact, Trait("Rule", "CTRL-LEAD-12"), Trait("Tier", "Full")]
    public void The_model_refuses_the_election_of_a_shorter_log() => Assert.Contains("ComparesLogs",
        Reference.Specifications.Catalog.SpecifiedWorlds.All.Single(world => world.Name == "spec-disks")
            .Unguarded(
                new(Reference.Checking.Rules.Correct.With(typeof(ElectsAShorterLog)), [PartitionJudge.Invariant]))
            .Simulate(1, 20, stepsPerRun: 1000).Found?.Broken.Facts);

    [Fact, Trait("Rule", "REPL-ACK-4")]
    public void The_model_refuses_a_commit_of_records_that_the_leader_has_not_flushed()
    {
        var state = Leader([new(1), new(2)]);
        state = state with
        {
            Settings = state.Settings with { Acknowledges = AcknowledgementPoint.Flushed },
            Log = state.Log with { Flushed = 0 },
        };
        var input = Fetch(2, 5);
        Assert.Null(PartitionJudge.Refuses(Given.Rules, state, input, state.Take(input)));

        var wrong = new CountsUnflushed(new(1)).Take(state, input);
        Assert.Contains("LeaderHasFlushed", $"{PartitionJudge.Refuses(Given.Rules, state, input, wrong)}");
    }

    private static Finding? Walk(Func<BrokerId, Replica> core, ImmutableArray<string> checks) =>
        SimulatedRuns.Run("partition3", () => PartitionWorlds.Partition3(core, checks), 1, 200).Found;

    public class ServesSuspects(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override bool MayServe(C.RegisteredBroker broker) => true;
    }

    public class ElectsAShorterLog(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override BrokerId ElectLeader(C.ControllerState s, PartitionId id, C.PartitionView view)
        {
            var (best, logs) = (base.ElectLeader(s, id, view), view.Extents);
            return view.State!.Restarted.FirstOrDefault(r => logs.Count == 2 && logs.ContainsKey(r)
                && view.State.Restarted.Contains(best) && logs.ContainsKey(best)
                && logs[r].End < logs[best].End && logs[best].Contains(logs[r]), best);
        }
    }

    public class BelievesItsPlans(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override Step<C.ControllerState, C.Effect> OnBrokerGone(C.ControllerState s, BrokerId id) =>
            base.OnBrokerGone(Each(s, p => p with { State = p.State! with { Isr = p.State.Isr.Remove(id) } }), id);
    }

    public class SuspectsTheDead(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override Step<C.ControllerState, C.Effect> OnBrokerGone(C.ControllerState s, BrokerId id) =>
            base.OnBrokerGone(s, id).Then(next => new(Each(next, p => p with { Suspects = [id] }), []));
    }

    private static C.ControllerState Each(C.ControllerState s, Func<C.PartitionView, C.PartitionView> change) =>
        s.Partitions.Where(p => p.Value.State is not null)
            .Aggregate(s, (next, p) => next with { Partitions = next.Partitions.SetItem(p.Key, change(p.Value)) });

    private sealed class SavesNoEpoch(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override Step<ReplicaState, ReplicaEffect> OnFetchAnswered(ReplicaState s, FetchAnswered i)
        {
            var step = base.OnFetchAnswered(s, i);
            return step with { Effects = step.Effects.RemoveAll(effect => effect is WriteEpoch) };
        }
    }

    private sealed class ForgetsTheEligible(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override BrokerSet ElrFor(ReplicaState s, BrokerSet isr) => [];
    }

    private sealed class CountsUnflushed(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override long AcknowledgedEnd(ReplicaState s) => s.Log.End;
    }

    private sealed class TrustsUncomparedLogs(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override bool IsComparable(ReplicaState s, Follower follower) => true;
    }

    /// <summary>Commits one record at a time, and wants only followers in its ISR that lack nothing.</summary>
    private sealed class Cautious(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override long HighWatermarkOf(ReplicaState s) =>
            Math.Min(base.HighWatermarkOf(s), s.HighWatermark + 1);

        protected override bool HasAllCommitted(ReplicaState s, Follower follower) => follower.EndOffset == s.Log.End;

        protected override bool IsLagging(ReplicaState s, Follower follower, long nowMs) =>
            follower.EndOffset < s.Log.End;
    }
}
