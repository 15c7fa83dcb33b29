using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerDiscoveryTests
{
    private static readonly AckEpoch Promise = new(true, 0, Zxid.Zero, [Zxid.Zero]);

    [Fact, Trait("Rule", "ZAB-DISC-1")]
    public void A_follower_sends_its_accepted_epoch_to_its_leader()
    {
        var voted = Server(1).After(Looking(Server(1), Disk(4, 2)), Three.Votes(Three, epoch: 9)).State;
        var step = Server(1).After(voted, Three.Votes(Three, 1, Standing.Leading, epoch: 9));
        Assert.Equal(new Send(Three, new CEpoch(4)), step.Effects[0]);
    }

    [Fact, Trait("Rule", "ZAB-DISC-2")]
    public void The_new_epoch_is_greater_than_the_accepted_epochs_of_a_quorum()
    {
        var step = Server(3).After(Leading(Server(3), Disk(2, 2)), One.Sends(new CEpoch(6)));
        Assert.Equal<Effect>([new Persist(new AcceptEpoch(7))], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISC-3")]
    public void A_leader_steps_down_if_a_follower_has_accepted_a_later_epoch()
    {
        var step = Server(3).After(Established(Server(3)), Two.Sends(new CEpoch(8)));
        Assert.Contains(new Persist(new AcceptEpoch(8)), step.Effects);
        Assert.Equal((Phase.Election, 8), (step.State.Phase, step.State.Durable.AcceptedEpoch));
    }

    [Fact, Trait("Rule", "ZAB-DISC-4")]
    public void A_leader_sends_NEWEPOCH_only_after_the_epoch_is_on_its_own_disk()
    {
        var chosen = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0)));
        Assert.DoesNotContain(chosen.Effects, e => e is Send);
        var more = Server(3).After(chosen.State, Two.Sends(new CEpoch(0)));
        Assert.Empty(more.Effects);
        Assert.Equal<Effect>([new Send(One, new NewEpoch(1)), new Send(Two, new NewEpoch(1))],
            Server(3).After(more.State, new Persisted(1)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISC-5")]
    public void A_follower_promises_an_epoch_only_after_the_epoch_is_on_disk()
    {
        var received = Server(1).After(AwaitsEpoch(Server(1)), Three.Sends(new NewEpoch(9)));
        Assert.Equal<Effect>([new Persist(new AcceptEpoch(9))], received.Effects);
        Assert.Contains(new Send(Three, Promise), Server(1).After(received.State, new Persisted(1)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISC-5")]
    public void A_follower_that_already_accepted_the_new_epoch_marks_its_ACKEPOCH_as_not_counting()
    {
        var step = Server(1).After(AwaitsEpoch(Server(1), Disk(9, 0)), Three.Sends(new NewEpoch(9)));
        Assert.Contains(new Send(Three, Promise with { Promised = false }), step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISC-5")]
    public void A_follower_leaves_a_leader_of_an_earlier_epoch()
    {
        var step = Server(1).After(AwaitsEpoch(Server(1), Disk(10, 0)), Three.Sends(new NewEpoch(9)));
        Assert.Equal(Phase.Election, step.State.Phase);
        Assert.Contains(step.Effects, e => e is Disconnect { Peer.Value: 3 });
    }

    [Fact, Trait("Rule", "ZAB-DISC-6")]
    public void ACKEPOCH_contains_the_last_zxid_of_each_epoch()
    {
        var step = Server(1).After(AwaitsEpoch(Server(1), Disk(9, 4, Z(1, 1), Z(1, 2), Z(4, 1))),
            Three.Sends(new NewEpoch(9)));
        Assert.Contains(new Send(Three, new AckEpoch(false, 4, Z(4, 1), [Zxid.Zero, Z(1, 2), Z(4, 1)])), step.Effects);
    }

    [Theory, Trait("Rule", "ZAB-DISC-7")]
    [InlineData(2, 1, 1, true)]
    [InlineData(1, 1, 3, true)]
    [InlineData(1, 1, 2, false)]
    [InlineData(0, 1, 9, false)]
    public void A_leader_steps_down_if_a_follower_has_a_more_recent_history(
        int current, int epoch, uint counter, bool leaves)
    {
        var asked = Server(3).After(Leading(Server(3), Disk(1, 1, Z(1, 1), Z(1, 2))), One.Sends(new CEpoch(1)),
            new Persisted(1)).State;
        var step = Server(3).After(asked,
            One.Sends(new AckEpoch(true, current, Z(epoch, counter), [Zxid.Zero, Z(epoch, counter)])));
        Assert.Equal(leaves, step.State.Leading is null);
    }

    [Fact, Trait("Rule", "ZAB-DISC-8")]
    public void Synchronization_begins_only_after_a_quorum_has_promised_the_epoch()
    {
        var asked = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0)), Two.Sends(new CEpoch(0)),
            new Persisted(1)).State;
        var followed = Server(3).After(asked, One.Sends(Promise with { Promised = false })).State;
        Assert.Equal(Phase.Discovery, followed.Phase);
        Assert.Equal(Phase.Synchronization, Server(3).After(followed, Two.Sends(Promise)).State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-DISC-9")]
    public void A_leader_steps_down_if_its_quorum_had_already_accepted_the_new_epoch()
    {
        var asked = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0)), new Persisted(1)).State;
        var step = Server(3).After(asked, One.Sends(Promise with { Promised = false }));
        Assert.Equal(Phase.Election, step.State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-QUORUM-1")]
    public void An_ACKEPOCH_that_is_repeated_after_a_reconnect_counts_once()
    {
        var five = new Peer(new(new(5), [.. Enumerable.Range(1, 5).Select(i => new NodeId(i))]));
        var leading = five.After(Peer.Recover(Durable.New), new Started(), new Connected(One), new Connected(Two),
            One.Votes(new(5)), Two.Votes(new(5))).State;
        var asked = five.After(leading, One.Sends(new CEpoch(0)), Two.Sends(new CEpoch(0)), new Persisted(1),
            new Connected(Three), Three.Sends(new CEpoch(0)), One.Sends(Promise)).State;
        var again = five.After(asked, new Disconnected(One), new Connected(One), One.Sends(new CEpoch(1)),
            One.Sends(Promise)).State;
        Assert.Equal(Phase.Discovery, again.Phase);
    }
}
