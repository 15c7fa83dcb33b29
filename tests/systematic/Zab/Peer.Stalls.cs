using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerStallTests
{
    private static readonly Input Overdue = new WriteOverdue();

    /// <summary>Server 3 has won the election, and is writing its new epoch to disk.</summary>
    private static NodeState Winner => Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0))).State;

    private static NodeState BusyFollower =>
        Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text))).State;

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_new_leader_whose_disk_stalls_steps_down_and_cannot_be_elected_during_the_stall()
    {
        var left = Server(3).After(Winner, Overdue).State;
        Assert.Equal((Phase.Election, Standing.Joining), (left.Phase, left.Standing));

        var courted = Server(3).After(left, new Connected(One), One.Votes(Three, left.Round),
            Two.Votes(Three, left.Round), new AlarmFired(Alarm.ElectionSettles));
        Assert.Equal(Phase.Election, courted.State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_server_that_is_reelected_after_a_disk_stall_does_not_step_down_for_a_second_stall()
    {
        var back = Server(3).After(Winner, Overdue, new Connected(One), new Persisted(1)).State;
        Assert.Equal(Standing.Looking, back.Standing);

        var slow = Server(3).After(back, One.Votes(Three, back.Round), Two.Votes(Three, back.Round),
            new AlarmFired(Alarm.ElectionSettles), One.Sends(new CEpoch(0)), Two.Sends(new CEpoch(0)), Overdue).State;
        Assert.Equal((true, Standing.Leading), (slow.IsStalled, slow.Standing));
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_disk_write_that_finishes_in_the_broadcast_phase_resets_the_limit_of_one_step_down_for_disk_stalls() =>
        Assert.False(Server(1).After(BusyFollower with { HasGivenWay = true }, new Persisted(1)).State.HasGivenWay);

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_short_disk_stall_in_the_broadcast_phase_leaves_leader_and_follower_in_their_roles()
    {
        Assert.Equal(Standing.Following, Server(1).After(BusyFollower, Overdue).State.Standing);
        Assert.Equal(Standing.Following, Server(1).After(BusyFollower, Overdue, new Persisted(1),
            Three.Sends(new Propose(Z(9, 2), Text)), Overdue).State.Standing);
        Assert.True(Server(3).After(Established(Server(3)), new Proposed(Text), Overdue).State.IsEstablished);
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_disk_timeout_that_fires_after_the_write_has_finished_is_ignored() =>
        Assert.NotNull(Server(1).After(BusyFollower, new Persisted(1), Overdue).Ignored);

    [Fact, Trait("Rule", "ZAB-STALL-2")]
    public void A_disk_stall_of_initLimit_makes_a_server_stop_leading_or_following()
    {
        Assert.Equal(Standing.Joining, Server(1).After(BusyFollower, Overdue, Overdue).State.Standing);
        Assert.Equal(Standing.Joining,
            Server(3).After(Established(Server(3)), new Proposed(Text), Overdue, Overdue).State.Standing);
    }

    [Fact, Trait("Rule", "ZAB-STALL-2")]
    public void A_leader_that_every_quorum_needs_keeps_leading_during_a_disk_stall()
    {
        var alone = new Peer(new(One, [One]));
        var leading = alone.After(Peer.Recover(Durable.New), new Started(), Overdue, Overdue).State;
        Assert.Equal((true, Standing.Leading), (leading.IsStalled, leading.Standing));
    }
}
