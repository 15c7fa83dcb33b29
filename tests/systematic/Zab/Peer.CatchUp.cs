using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerCatchUpTests
{
    private static readonly Peer Third = Server(3);
    private static readonly AckEpoch Ahead = new(true, 1, Z(1, 2), [Zxid.Zero, Z(1, 2)]);

    /// <summary>Server 3 has no transaction, has backed off, and has sent NEWEPOCH 2 to both peers.</summary>
    private static NodeState Asking => Third.After(Leading(Third) with { IsBackingOff = true },
        One.Sends(new CEpoch(1)), Two.Sends(new CEpoch(1)), new Persisted(1)).State;

    private static NodeState CopyingFromOne => Third.After(Asking, One.Sends(Ahead), Two.Sends(Ahead)).State;

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "ZAB-DISC-10"), Trait("Rule", "ZAB-DISC-11")]
    public void The_only_server_that_reaches_a_quorum_copies_the_commits_that_it_missed_and_leads(bool bySnapshot)
    {
        var run = new ScriptedEnsemble(5).Start(2, 3, 5).Run();
        run.Propose(5, "missed");
        run.Run();
        foreach (var id in bySnapshot ? new[] { 2, 3 } : []) run.Snapshot(id);
        run.Cut(2, 3);
        run.Kill(5);

        run.Start(1).Run().Propose(1, "new");
        run.Run();

        Assert.All([1, 2, 3], id => Assert.Equal([Z(1, 1), Z(4, 1)], run.Applied(id)));
        Assert.Equal(bySnapshot, run.Delivered.Exists(sent => sent is (_, 1, Snap)));
    }

    [Fact, Trait("Rule", "ZAB-DISC-11")]
    public void A_leader_that_cuts_the_reconfig_which_added_it_steps_down() => Assert.Null(
        Reference.Worlds.Catalog.MembershipWorlds.Walk.Unguarded(new(Reference.Checking.Rules.Correct, []))
            .Simulate(408578588, 20, stepsPerRun: 1000).Found);

    [Fact, Trait("Rule", "ZAB-DISC-10")]
    public void A_lagging_leader_requests_the_history_of_the_most_recent_follower()
    {
        var step = Third.After(Asking, One.Sends(Ahead), Two.Sends(Ahead with { LastZxid = Z(1, 3) }));

        Assert.Equal<Effect>([new Send(Two, new AckEpoch(false, 0, Zxid.Zero, [Zxid.Zero]))], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISC-10")]
    public void A_leader_skips_catching_up_if_its_log_is_the_most_recent_in_some_quorum() => Assert.Equal(
        Phase.Synchronization,
        Third.After(Asking, One.Sends(Ahead), Two.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero]))).State.Phase);

    [Fact, Trait("Rule", "ZAB-DISC-10")]
    public void A_leader_steps_down_for_a_more_recent_follower_that_did_not_vote_for_it() =>
        Assert.Null(Third.After(Asking, One.Votes(One), One.Sends(Ahead)).State.Leading);

    [Fact, Trait("Rule", "ZAB-DISC-10")]
    public void A_leader_elected_without_backoff_steps_down_for_a_more_recent_follower() =>
        Assert.Null(Third.After(Asking with { IsBackingOff = false }, One.Sends(Ahead)).State.Leading);

    [Theory, InlineData(2), InlineData(3), Trait("Rule", "ZAB-DISC-7")]
    public void A_new_leader_steps_down_if_a_followers_currentEpoch_is_at_least_the_proposed_epoch(int epoch)
    {
        var step = Third.After(Asking, One.Sends(Ahead with { Promised = false, CurrentEpoch = epoch }));

        Assert.Null(step.State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-DISC-11")]
    public void A_leader_keeps_its_currentEpoch_if_catching_up_from_a_follower_is_interrupted()
    {
        var half = Third.After(CopyingFromOne, One.Sends(new Diff(Zxid.Zero)),
            One.Sends(new Propose(Z(1, 1), Payload.Empty))).State;

        Assert.All<Input>([new Disconnected(One), One.Sends(new NewLeader(1, Z(1, 2)))], end =>
        {
            var after = Third.After(half, end).State;
            Assert.Equal((Phase.Election, 0, Z(1, 1)), (after.Phase, after.Durable.CurrentEpoch, after.LastZxid));
        });
    }
}
