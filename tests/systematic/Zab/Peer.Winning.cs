using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerWinningTests
{
    private static readonly Peer Third = Server(3);
    private static readonly AlarmFired Settles = new(Alarm.ElectionSettles);

    /// <summary>Server 3 has stepped down because nobody joined it, although both peers still vote for it.</summary>
    private static NodeState BackingOff => Third.After(Leading(Third), new AlarmFired(Alarm.Discovery)).State;

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void A_leader_that_stepped_down_is_reelected_only_after_the_finalize_wait()
    {
        Assert.Null(Third.After(BackingOff, One.Votes(Three), Two.Votes(Three)).State.Leading);
        Assert.NotNull(Third.After(BackingOff, Settles).State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-5")]
    public void The_finalize_wait_restarts_only_if_no_quorum_has_kept_its_vote()
    {
        var flapped = Third.After(BackingOff, Two.Votes(Two), Two.Votes(Three));

        Assert.Empty(flapped.Effects);
        Assert.Equal<Effect>([new SetAlarm(Settles.Alarm)], Third.After(flapped.State, One.Votes(One)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void The_backoff_ends_when_a_server_has_followed_for_initLimit()
    {
        var serving = Serving(Server(1)) with { IsBackingOff = true };

        Assert.False(Server(1).After(serving, new AlarmFired(Alarm.Synchronization)).State.IsBackingOff);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void After_a_backoff_a_leader_waits_briefly_for_CEPOCH_from_all_peers_before_choosing_an_epoch()
    {
        var waiting = Third.After(BackingOff, Settles, One.Sends(new CEpoch(0))).State;

        Assert.Equal(0, waiting.Epoch);
        Assert.Equal(8, Third.After(waiting, Two.Sends(new CEpoch(7))).State.Epoch);
        Assert.Equal(1, Third.After(waiting, new Disconnected(Two)).State.Epoch);
        Assert.Equal(1, Third.After(waiting, Settles).State.Epoch);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void The_only_voter_keeps_leading_if_an_observer_disconnects_while_it_writes_its_epoch()
    {
        var sole = new Peer(new(One, [One]) { Observers = [Two] });

        var step = sole.After(Peer.Recover(Durable.New), new Started(), new Connected(Two), new Disconnected(Two));

        Assert.NotNull(step.State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void A_leader_steps_down_when_a_disconnect_leaves_it_without_a_quorum()
    {
        Assert.True(Third.After(Established(Third), new Disconnected(Two)).State.IsEstablished);
        Assert.Null(Third.After(Established(Third), Two.Votes(Two), new Disconnected(One)).State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void A_new_leader_steps_down_when_a_disconnect_makes_a_quorum_of_ACKEPOCH_impossible()
    {
        var waiting = Third.After(Leading(Third), One.Sends(new CEpoch(0)), Two.Sends(new CEpoch(0)), new Persisted(1),
            One.Sends(new AckEpoch(false, 0, Zxid.Zero, [Zxid.Zero]))).State;

        Assert.NotNull(waiting.Leading);
        Assert.Null(Third.After(waiting, new Disconnected(Two)).State.Leading);
    }
}
