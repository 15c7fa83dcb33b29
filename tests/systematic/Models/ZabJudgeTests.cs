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
    private static readonly PeerSettings Third = First with { Self = Three };
    private static readonly NodeId Stranger = new(70);

    private static readonly MemberConfig Joint =
        new([Three, Stranger]) { Former = First.Members, IsJoint = true, At = Z(1, 1) };

    [Theory]
    [InlineData("B3", "FollowsWhatCame", "ZAB-SYNC-5"), InlineData("G2", "EarnsVote", "ZAB-VOTE-4")]
    [InlineData("C3", "AcksOnDisk", "ACK 1.1")]
    [Trait("Tier", "Full")]
    public void A_saved_counterexample_replays_and_names_the_violated_condition_and_the_step(
        string id, string guard, string words)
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
    [Trait("Tier", "Full")]
    public void The_model_catches_a_generated_bug_that_rarely_breaks_an_invariant(string rule)
    {
        var run = RuleBreaking.SearchByModel(rule, "bugs B3, G2", seed: 1)!.Counterexample!;
        Assert.Equal(ZabJudge.Invariant, run.Stage().Replay(run.MovesIn(run.Stage())).Broken!.Invariant);
    }

    [Fact]
    public void A_simulation_checks_each_step_against_the_proved_model_by_default()
    {
        var setup = EnsembleWorlds.Oracle(s => new HidesItsEpoch(s), rounds: 2, crashes: 0, breaks: 0, proposals: 0);
        Assert.Contains("ReportsHistory", Explorer.Run(new ZabModel(setup), new(Workers: 1)).Violation?.Broken.Facts);
    }

    [Theory, InlineData(2, null), InlineData(3, "DeliversCommitted")]
    public void A_stored_commit_zxid_beyond_the_log_commits_the_log_only_within_its_epoch(int epoch, string? guard)
    {
        var log = History.Empty.Add(Zxid.Of(1, 1), Payload.Empty).Add(Zxid.Of(2, 1), Payload.Empty);
        var state = Peer.Recover(new(3, 2, log));
        var step = new Peer(First).Take(state, new CommitRecalled(Zxid.Of(2, 2)));

        Assert.Equal(log.Last, step.State.Delivered);
        Assert.Equal(guard, ZabJudge.Refuses(new(First), state, new CommitRecalled(Zxid.Of(epoch, 2)), step)?.Guard);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-4")]
    public void The_model_refuses_a_reconfig_that_skips_joint_consensus() =>
        Assert.Equal("ChangesFromVoters",
            GuardAgainst(Established(Server(3)), Writing(Joint with { IsJoint = false })));

    [Fact, Trait("Rule", "ZAB-RECONF-3")]
    public void A_reconfig_needs_the_old_and_the_new_quorum_even_if_the_config_file_lacks_a_voter()
    {
        var (peer, input) = (new Peer(Third), Stranger.Sends(new Ack(Joint.At)));
        var completion = Writing(Joint with { IsJoint = false, At = Z(1, 2) });
        var state = peer.After(Changing(), One.Sends(new Ack(Joint.At)), new Connected(Stranger),
            Stranger.Sends(new CEpoch(0)), Stranger.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])),
            Stranger.Sends(new AckNewLeader(1, Zxid.Zero))).State;
        Assert.Equal("ChangesOneAtATime", GuardAgainst(state, completion));

        var step = peer.Take(state, input);
        Assert.Contains(completion, step.Effects);
        Assert.Null(ZabJudge.Refuses(new(Third), state, input, step));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-1")]
    public void The_model_refuses_a_snapshot_that_contains_the_membership_of_a_later_reconfig()
    {
        Assert.Null(GuardAgainst(Changing(), new TakeSnapshot(Zxid.Zero)));
        Assert.Equal("SnapshotsMembers", GuardAgainst(Changing(), new TakeSnapshot(Zxid.Zero) { Members = Joint }));
    }

    [Theory, InlineData(0, null), InlineData(1, "RemembersMembers"), Trait("Rule", "ZAB-RECONF-8")]
    public void A_server_may_adopt_initial_members_only_before_it_has_accepted_an_epoch(int accepted, string? guard)
    {
        var (state, write) = (Peer.Recover(Disk(accepted, 0)), new AdoptFounders([Stranger]));
        var next = state with { Durable = state.Durable.After(write) };
        Assert.Equal(guard, ZabJudge.Refuses(new(Third), state, new Started(), new(next, [new Persist(write)]))?.Guard);
    }

    [Theory, Trait("Rule", "ZAB-DISC-11")]
    [InlineData(false, 2, null), InlineData(false, 1, "CutsAtCommonPoint")]
    [InlineData(true, 1, null), InlineData(true, 3, "CopiesLaterSnapshot")]
    public void A_leader_may_copy_only_the_history_that_its_follower_has_reported(bool snap, uint at, string? guard)
    {
        var (peer, vote) = (new Peer(Third), One.Votes(Three, epoch: 1, last: Z(1, 3)));
        var state = Looking(peer, Disk(2, 1, Z(1, 1), Z(1, 2), Z(1, 3))) with { IsBackingOff = true };
        string? refused = null;
        Message[] start = snap ? [new Snap(Z(2, at), Text)] : [new Trunc(Z(1, at)), new Propose(Z(2, 1), Text)];
        Input[] inputs =
        [
            new Disconnected(Two), vote, new AlarmFired(Alarm.ElectionSettles),
            One.Sends(new CEpoch(2)), new Persisted(1),
            One.Sends(new AckEpoch(true, 2, Z(2, 2), [Zxid.Zero, Z(1, 2), Z(2, 2)])),
            .. start.Select(message => One.Sends(message)),
            One.Sends(new Propose(Z(2, 2), Text)), One.Sends(new NewLeader(2, Z(2, 2))),
        ];
        foreach (var input in inputs)
        {
            var step = peer.Take(state, input);
            (state, refused) = (step.State, refused ?? ZabJudge.Refuses(peer, state, input, step)?.Guard);
        }

        Assert.Equal(guard, refused);
        if (guard is null) Assert.Equal((2, Z(2, 2)), (state.Durable.CurrentEpoch, state.LastZxid));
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
        ZabJudge.Refuses(new(Third), state, new SnapshotWanted(), new(state, [effect]))?.Guard;

    private sealed class HidesItsEpoch(PeerSettings settings) : Peer(settings)
    {
        protected override AckEpoch AckEpochOf(NodeState s, bool promised) =>
            base.AckEpochOf(s, promised) with { CurrentEpoch = 0 };
    }
}
