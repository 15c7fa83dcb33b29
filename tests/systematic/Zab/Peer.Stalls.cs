using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerStallTests
{
    private static readonly Input Overdue = new WriteOverdue();

    /// <summary>Server 3 has won, and waits for its disk to accept the new epoch.</summary>
    private static NodeState Winner => Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0))).State;

    private static NodeState BusyFollower =>
        Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text))).State;

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_winner_whose_write_is_overdue_gives_way_and_counts_for_no_vote()
    {
        var left = Server(3).After(Winner, Overdue).State;
        Assert.Equal((Phase.Election, Standing.Joining), (left.Phase, left.Standing));

        var courted = Server(3).After(left, new Connected(One), One.Votes(Three, left.Round),
            Two.Votes(Three, left.Round), new AlarmFired(Alarm.ElectionSettles));
        Assert.Equal(Phase.Election, courted.State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_server_stands_again_when_its_write_ends_and_does_not_give_way_twice()
    {
        var back = Server(3).After(Winner, Overdue, new Connected(One), new Persisted(1)).State;
        Assert.Equal(Standing.Looking, back.Standing);

        var slow = Server(3).After(back, One.Votes(Three, back.Round), Two.Votes(Three, back.Round),
            One.Sends(new CEpoch(0)), Overdue).State;
        Assert.Equal((true, Standing.Leading), (slow.IsStalled, slow.Standing));
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_server_may_give_way_again_once_it_has_written_in_an_established_epoch() =>
        Assert.False(Server(1).After(BusyFollower with { HasGivenWay = true }, new Persisted(1)).State.HasGivenWay);

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_slow_disk_changes_no_role_in_an_established_epoch()
    {
        Assert.Equal(Standing.Following, Server(1).After(BusyFollower, Overdue).State.Standing);
        Assert.Equal(Standing.Following, Server(1).After(BusyFollower, Overdue, new Persisted(1),
            Three.Sends(new Propose(Z(9, 2), Text)), Overdue).State.Standing);
        Assert.True(Server(3).After(Established(Server(3)), new Proposed(Text), Overdue).State.IsEstablished);
    }

    [Fact, Trait("Rule", "ZAB-STALL-1")]
    public void A_deadline_that_comes_after_the_write_is_ignored() =>
        Assert.NotNull(Server(1).After(BusyFollower, new Persisted(1), Overdue).Ignored);

    [Fact, Trait("Rule", "ZAB-STALL-2")]
    public void A_write_that_is_overdue_twice_ends_any_role()
    {
        Assert.Equal(Standing.Joining, Server(1).After(BusyFollower, Overdue, Overdue).State.Standing);
        Assert.Equal(Standing.Joining,
            Server(3).After(Established(Server(3)), new Proposed(Text), Overdue, Overdue).State.Standing);
    }

    [Fact, Trait("Rule", "ZAB-STALL-2")]
    public void A_server_that_each_quorum_needs_keeps_its_role()
    {
        var alone = new Peer(new(One, [One]));
        var leading = alone.After(Peer.Recover(Durable.New), new Started(), Overdue, Overdue).State;
        Assert.Equal((true, Standing.Leading), (leading.IsStalled, leading.Standing));
    }
}
