using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerRetriesTests
{
    private static readonly Peer Third = Server(3);
    private static readonly AlarmFired Settles = new(Alarm.ElectionSettles);

    /// <summary>Server 3 has won round 1, and has stepped down because nobody joined it. It is in round 2.</summary>
    private static NodeState BackingOff => Third.After(Leading(Third), new AlarmFired(Alarm.Discovery)).State;

    private static NodeState Unanimous => Third.After(BackingOff, One.Votes(Three, 2), Two.Votes(Three, 2)).State;

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void A_leader_that_stepped_down_is_reelected_only_after_a_unanimous_vote_and_the_finalize_wait()
    {
        Assert.Null(Third.After(BackingOff, One.Votes(Three, 2), Settles).State.Leading);
        Assert.Null(Unanimous.Leading);
        Assert.NotNull(Third.After(Unanimous, Settles).State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void During_backoff_a_peer_that_connects_or_disconnects_restarts_the_finalize_wait()
    {
        var alone = Third.After(Unanimous, new Disconnected(Two));

        Assert.Equal<Effect>([new SetAlarm(Alarm.ElectionSettles)], alone.Effects);
        Assert.Null(Third.After(alone.State, new Connected(Two), Settles).State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void The_backoff_ends_after_syncLimit_and_a_quorum_of_votes_suffices_again() => Assert.NotNull(
        Third.After(BackingOff, One.Votes(Three, 2), new AlarmFired(Alarm.QuorumCheck), Settles).State.Leading);

    [Fact, Trait("Rule", "ZAB-ELECT-10")]
    public void During_backoff_a_leader_waits_for_CEPOCH_from_all_its_voters_before_choosing_an_epoch()
    {
        var waiting = Third.After(Unanimous, Settles, One.Sends(new CEpoch(0))).State;

        Assert.Equal(0, waiting.Epoch);
        Assert.Equal(8, Third.After(waiting, Two.Sends(new CEpoch(7))).State.Epoch);
        Assert.Equal(1, Third.After(waiting, Two.Votes(Two, round: 3)).State.Epoch);
        Assert.Equal(1, Third.After(waiting, new Disconnected(Two)).State.Epoch);
        Assert.Equal(1, Third.After(waiting, new AlarmFired(Alarm.QuorumCheck)).State.Epoch);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-11")]
    public void The_only_voter_keeps_leading_if_an_observer_disconnects_while_it_writes_its_epoch()
    {
        var sole = new Peer(new(One, [One]) { Observers = [Two] });

        var step = sole.After(Peer.Recover(Durable.New), new Started(), new Connected(Two), new Disconnected(Two));

        Assert.NotNull(step.State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-11")]
    public void A_leader_steps_down_when_a_disconnect_leaves_it_without_a_quorum()
    {
        Assert.True(Third.After(Established(Third), new Disconnected(Two)).State.IsEstablished);
        Assert.Null(Third.After(Established(Third), new Disconnected(One)).State.Leading);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-11")]
    public void A_new_leader_steps_down_when_a_disconnect_makes_a_quorum_of_ACKEPOCH_impossible()
    {
        var waiting = Third.After(Leading(Third), One.Sends(new CEpoch(0)), Two.Sends(new CEpoch(0)), new Persisted(1),
            One.Sends(new AckEpoch(false, 0, Zxid.Zero, [Zxid.Zero]))).State;

        Assert.NotNull(waiting.Leading);
        Assert.Null(Third.After(waiting, new Disconnected(Two)).State.Leading);
    }
}
