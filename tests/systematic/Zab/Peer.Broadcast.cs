using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerBroadcastTests
{
    [Fact, Trait("Rule", "ZAB-BCAST-1")]
    public void A_leader_writes_a_proposal_to_its_disk_and_sends_it_to_its_followers() =>
        Assert.Equal<Effect>([new Persist(new Append(Z(1, 1), Text)), new Send(One, new Propose(Z(1, 1), Text))],
            Server(3).After(Established(Server(3)), new Proposed(Text)).Effects);

    [Fact, Trait("Rule", "ZAB-BCAST-1")]
    public void A_leader_that_is_not_established_proposes_nothing() =>
        Assert.NotNull(Server(3).After(Leading(Server(3)), new Proposed(Text)).Ignored);

    [Fact, Trait("Rule", "ZAB-BCAST-2")]
    public void A_leader_steps_down_when_its_zxid_counter_would_overflow()
    {
        var full = Server(3, lastCounter: 2).After(Established(Server(3, lastCounter: 2)),
            new Proposed(Text), new Proposed(Text)).State;
        var step = Server(3, lastCounter: 2).After(full, new Proposed(Text));
        Assert.Equal(Phase.Election, step.State.Phase);
        Assert.Contains(step.Effects, e => e is Depose);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-3")]
    public void A_follower_appends_the_next_proposal_but_leaves_its_leader_after_a_gap()
    {
        var serving = Serving(Server(1));
        Assert.Equal<Effect>([new Persist(new Append(Z(9, 1), Text)), new SetAlarm(Alarm.LeaderSilent)],
            Server(1).After(serving, Three.Sends(new Propose(Z(9, 1), Text))).Effects);
        Assert.Equal(Phase.Election, Server(1).After(serving, Three.Sends(new Propose(Z(9, 2), Text))).State.Phase);
        Assert.NotNull(Server(1).After(serving, Two.Sends(new Propose(Z(9, 1), Text))).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-4")]
    public void One_acknowledgement_covers_all_proposals_that_reach_the_disk_together()
    {
        var proposed = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text)),
            Three.Sends(new Propose(Z(9, 2), Text)), Three.Sends(new Propose(Z(9, 3), Text)));
        Assert.DoesNotContain(proposed.Effects, e => e is Send);
        Assert.Equal<Effect>([new Send(Three, new Ack(Z(9, 2)))],
            Server(1).After(proposed.State, new Persisted(2)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-4")]
    public void A_follower_acknowledges_NEWLEADER_before_any_proposal()
    {
        var received = Server(1).After(AwaitsHistory(Server(1)), Three.Sends(new Diff(Zxid.Zero)),
            Three.Sends(new Propose(Z(8, 1), Text)), Three.Sends(new NewLeader(9, Z(8, 1))),
            Three.Sends(new Propose(Z(9, 1), Text)));
        var half = Server(1).After(received.State, new Persisted(1));
        Assert.Empty(half.Effects);
        Assert.Equal<Effect>([new Send(Three, new AckNewLeader(9, Z(8, 1))), new Send(Three, new Ack(Z(9, 1)))],
            Server(1).After(half.State, new Persisted(2)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-5")]
    public void The_leader_counts_towards_a_commit_only_once_its_own_write_is_on_disk()
    {
        var proposed = Server(3).After(Established(Server(3)), new Proposed(Text), new Proposed(Text),
            One.Sends(new Ack(Z(1, 2))));
        Assert.Empty(proposed.Effects);
        var step = Server(3).After(proposed.State, new Persisted(1));
        Assert.Equal<Effect>([new Send(One, new Commit(Z(1, 1))), new Deliver(Z(1, 1), Text)], step.Effects);
        Assert.Equal<Effect>([new Send(One, new Commit(Z(1, 2))), new Deliver(Z(1, 2), Text)],
            Server(3).After(step.State, new Persisted(1)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-5")]
    public void A_late_follower_counts_as_having_acknowledged_every_transaction_that_it_synced()
    {
        var proposed = Server(3).After(Established(Server(3)),
            new Proposed(Text), new Proposed(Text), new Persisted(2)).State;
        var step = Server(3).After(proposed, Two.Sends(new CEpoch(0)),
            Two.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])), Two.Sends(new AckNewLeader(1, Z(1, 2))));
        Assert.Equal<Effect>(
        [
            new Send(Two, new UpToDate(Zxid.Zero)),
            new Send(One, new Commit(Z(1, 2))),
            new Send(Two, new Commit(Z(1, 2))),
            new Deliver(Z(1, 1), Text),
            new Deliver(Z(1, 2), Text),
        ], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-6")]
    public void A_leader_commits_nothing_before_it_is_established()
    {
        var led = Disk(3, 3, Z(3, 1));
        var step = Server(3).After(Leading(Server(3), led), One.Sends(new CEpoch(3)), Two.Sends(new CEpoch(3)),
            new Persisted(1), One.Sends(new AckEpoch(true, 3, Z(3, 1), [Zxid.Zero, Z(3, 1)])), new Persisted(1),
            Two.Sends(new AckEpoch(true, 3, Z(3, 1), [Zxid.Zero, Z(3, 1)])));
        Assert.Equal(Zxid.Zero, step.State.Committed);
    }

    [Fact, Trait("Rule", "ZAB-BCAST-7")]
    public void A_follower_delivers_committed_transactions_in_order()
    {
        var proposed = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text)),
            Three.Sends(new Propose(Z(9, 2), Text)), Three.Sends(new Propose(Z(9, 3), Text))).State;
        var step = Server(1).After(proposed, Three.Sends(new Commit(Z(9, 2))));
        Assert.Equal<Effect>([new Deliver(Z(9, 1), Text), new Deliver(Z(9, 2), Text), new SetAlarm(Alarm.LeaderSilent)],
            step.Effects);
        Assert.NotNull(Server(1).After(step.State, Three.Sends(new Commit(Z(9, 1)))).Ignored);
    }
}
