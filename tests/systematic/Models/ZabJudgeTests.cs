using Reference.Checking;
using Reference.Hosting;
using Reference.Models;
using Reference.Wire.Traces;
using Reference.Worlds.Breaking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Zoo;
using Reference.Zab;

namespace Reference.Systematic.Models;

[Trait("Rule", "ZAB-INV-30")]
public class ZabJudgeTests
{
    private static readonly PeerSettings First = new(new(1), [new(1), new(2), new(3)]);

    [Theory]
    [InlineData("B3", "FollowsWhatCame", "ZAB-SYNC-5"), InlineData("G2", "EarnsVote", "ZAB-VOTE-4")]
    [InlineData("C3", "AcksOnDisk", "ACK 1.1")]
    public void A_saved_refusal_replays_and_names_its_guard_its_rule_and_the_step(string id, string guard, string words)
    {
        var bug = ZooBugs.Find(id)!.JudgedByModel()!;
        var run = Counterexample.Of(bug.Stage, bug.Search(1, Effort.Default with { Workers = 1 }).Found!, bug.Engine);
        var broken = run.Stage().Replay(run.MovesIn(run.Stage())).Broken!;
        Assert.All([broken.Facts, string.Join(' ', run.Facts)], text =>
        {
            Assert.Contains($"guard {guard}", text);
            Assert.Contains(words, text);
            Assert.Contains("on Received", text);
        });
    }

    [Theory, InlineData("ZAB-SYNC-5"), InlineData("ZAB-VOTE-4")]
    public void The_model_refuses_a_simple_wrong_form_whose_harm_is_rare(string rule)
    {
        var run = RuleBreaking.SearchByModel(rule, "bugs B3, G2", seed: 1)!.Counterexample!;
        Assert.Equal(ZabJudge.Invariant, run.Stage().Replay(run.MovesIn(run.Stage())).Broken!.Invariant);
    }

    [Fact]
    public void A_world_lets_the_model_judge_a_core_without_being_asked()
    {
        var setup = EnsembleWorlds.Oracle(s => new HidesItsEpoch(s), rounds: 2, crashes: 0, breaks: 0, proposals: 0);
        Assert.Contains("ReportsHistory", Explorer.Run(new ZabModel(setup), new(Workers: 1)).Violation?.Broken.Facts);
    }

    [Fact]
    public void A_server_that_checks_its_invariants_stops_at_a_refused_step()
    {
        var (state, input) = (Peer.Recover(Durable.Empty), new Started());
        var step = new Peer(First).Take(state, input);
        var check = Assert.Single(TracedCores.Broadcast.ModelChecks("broadcast", First, Durable.Empty));
        check.Stepped(state, input, step);

        var thrown = Assert.Throws<InvariantBrokenException>(() =>
            check.Stepped(state, input, step.Then(new Persist(new GainVote()))));
        Assert.Contains("by Started: the guard EarnsVote refuses Persist GAINVOTE (ZAB-VOTE-4", thrown.Message);
    }

    [Fact]
    public void A_replay_stops_at_a_refused_step_that_the_trace_has_too()
    {
        ITracedCore wrong = TracedCores.Broadcast with
        {
            Begin = _ => (Peer.Recover(Durable.Empty), (s, _) => new(s, [new Persist(new GainVote())])),
        };
        var thrown = Assert.Throws<InvalidDataException>(() =>
            wrong.Replay("1", [First, Durable.Empty]).Repeat(new Started(), null, [nameof(Persist)]));
        Assert.Contains("step 1, Started: the guard EarnsVote", thrown.Message);
    }

    [Theory, InlineData(2, null), InlineData(3, "DeliversCommitted")]
    public void A_commit_beyond_the_log_vouches_for_all_of_it_if_it_has_reached_that_epoch(int epoch, string? guard)
    {
        var log = History.Empty.Add(Zxid.Of(1, 1), Payload.Empty).Add(Zxid.Of(2, 1), Payload.Empty);
        var state = Peer.Recover(new(3, 2, log));
        var step = new Peer(First).Take(state, new CommitRecalled(Zxid.Of(2, 2)));

        Assert.Equal(log.Last, step.State.Delivered);
        Assert.Equal(guard, new ZabJudge(First).Refuses(state, new CommitRecalled(Zxid.Of(epoch, 2)), step)?.Guard);
    }

    private sealed class HidesItsEpoch(PeerSettings settings) : Peer(settings)
    {
        protected override AckEpoch AckEpochOf(NodeState s, bool promised) =>
            base.AckEpochOf(s, promised) with { CurrentEpoch = 0 };
    }
}
