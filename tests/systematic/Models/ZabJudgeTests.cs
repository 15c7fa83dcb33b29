using Reference.Checking;
using Reference.Models;
using Reference.Worlds.Breaking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Zoo;
using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Models;

[Trait("Rule", "ZAB-INV-30")]
public class ZabJudgeTests
{
    private static readonly PeerSettings First = new(new(1), [new(1), new(2), new(3)]);
    private static readonly PeerSettings Third = First with { Self = Three, AllowsChanges = true };
    private static readonly NodeId Stranger = new(70);

    private static readonly MemberConfig Joint =
        new([Three, Stranger]) { Former = First.Members, IsJoint = true, At = Z(1, 1) };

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

    [Theory, InlineData(2, null), InlineData(3, "DeliversCommitted")]
    public void A_commit_beyond_the_log_vouches_for_all_of_it_if_it_has_reached_that_epoch(int epoch, string? guard)
    {
        var log = History.Empty.Add(Zxid.Of(1, 1), Payload.Empty).Add(Zxid.Of(2, 1), Payload.Empty);
        var state = Peer.Recover(new(3, 2, log));
        var step = new Peer(First).Take(state, new CommitRecalled(Zxid.Of(2, 2)));

        Assert.Equal(log.Last, step.State.Delivered);
        Assert.Equal(guard, new ZabJudge(First).Refuses(state, new CommitRecalled(Zxid.Of(epoch, 2)), step)?.Guard);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-4")]
    public void A_change_that_leaves_out_the_former_voters_is_refused() =>
        Assert.Equal("ChangesFromVoters",
            GuardAgainst(Established(Server(3)), Writing(Joint with { IsJoint = false })));

    [Fact, Trait("Rule", "ZAB-RECONF-3")]
    public void A_change_is_completed_only_with_both_majorities_even_if_the_settings_lack_a_voter()
    {
        var (peer, input) = (new Peer(Third), Stranger.Sends(new Ack(Joint.At)));
        var completion = Writing(Joint with { IsJoint = false, At = Z(1, 2) });
        var state = peer.After(Changing(), One.Sends(new Ack(Joint.At)), new Connected(Stranger),
            Stranger.Sends(new CEpoch(0)), Stranger.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])),
            Stranger.Sends(new AckNewLeader(1, Zxid.Zero))).State;
        Assert.Equal("ChangesOneAtATime", GuardAgainst(state, completion));

        var step = peer.Take(state, input);
        Assert.Contains(completion, step.Effects);
        Assert.Null(new ZabJudge(Third).Refuses(state, input, step));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-1")]
    public void A_snapshot_with_the_members_of_a_later_transaction_is_refused()
    {
        Assert.Null(GuardAgainst(Changing(), new TakeSnapshot(Zxid.Zero)));
        Assert.Equal("SnapshotsMembers", GuardAgainst(Changing(), new TakeSnapshot(Zxid.Zero) { Members = Joint }));
    }

    [Theory, InlineData(0, null), InlineData(1, "RemembersMembers"), Trait("Rule", "ZAB-RECONF-8")]
    public void Founders_are_adopted_only_before_the_first_epoch(int accepted, string? guard)
    {
        var (state, write) = (Peer.Recover(Disk(accepted, 0)), new AdoptFounders([Stranger]));
        var next = state with { Durable = state.Durable.After(write) };
        Assert.Equal(guard, new ZabJudge(Third).Refuses(state, new Started(), new(next, [new Persist(write)]))?.Guard);
    }

    private static Persist Writing(MemberConfig members) =>
        new(new Append(members.At, new(default) { Members = members }));

    /// <summary>Returns a leader that is the only one to have stored <see cref="Joint"/>.</summary>
    private static NodeState Changing()
    {
        var (state, write) = (Established(Server(3)), Writing(Joint).Write);
        var writing = state with { Durable = state.Durable.After(write), Outstanding = new([write], 0) };
        return new Peer(Third).After(writing, new Persisted(1)).State;
    }

    private static string? GuardAgainst(NodeState state, Effect effect) =>
        new ZabJudge(Third).Refuses(state, new SnapshotWanted(), new(state, [effect]))?.Guard;

    private sealed class HidesItsEpoch(PeerSettings settings) : Peer(settings)
    {
        protected override AckEpoch AckEpochOf(NodeState s, bool promised) =>
            base.AckEpochOf(s, promised) with { CurrentEpoch = 0 };
    }
}
