using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerSynchronizationTests
{
    private static readonly Durable LeaderDisk = Disk(3, 3, Z(1, 1), Z(1, 2), Z(3, 1));

    /// <summary>Creates a leader, and returns the actions that it takes when a follower sends ACKEPOCH. The parameters
    /// describe the follower: <c>current</c> is its current epoch, and <c>ends</c> contains the last zxid of each epoch
    /// in its log.</summary>
    private static ImmutableArray<Effect> SyncEffects(int current, params Zxid[] ends) => Server(3).After(
        Leading(Server(3), LeaderDisk), One.Sends(new CEpoch(3)), new Persisted(1),
        One.Sends(new AckEpoch(true, current, ends[^1], [.. ends]))).Effects;

    [Fact, Trait("Rule", "ZAB-SYNC-1")]
    public void The_leader_writes_its_epoch_to_disk_and_sends_its_history_and_NEWLEADER()
    {
        var effects = SyncEffects(3, Zxid.Zero, Z(1, 2), Z(3, 1));
        Assert.Equal<Effect>(
        [
            new Persist(new EnterEpoch(4)),
            new SetAlarm(Alarm.Synchronization),
            new Send(One, new Diff(Z(3, 1))),
            new Send(One, new NewLeader(4, Z(3, 1))),
        ], effects);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-2")]
    public void A_follower_that_lacks_only_the_end_of_the_history_gets_DIFF()
    {
        var effects = SyncEffects(1, Zxid.Zero, Z(1, 1));
        Assert.Equal<Effect>(
        [
            new Send(One, new Diff(Z(1, 1))),
            new Send(One, new Propose(Z(1, 2), Text)),
            new Send(One, new Propose(Z(3, 1), Text)),
        ], effects.Skip(2).Take(3));
    }

    [Fact, Trait("Rule", "ZAB-SYNC-2")]
    public void A_follower_with_transactions_that_the_leader_lacks_gets_TRUNC_to_the_common_point()
    {
        Assert.Contains(new Send(One, new Trunc(Z(1, 2))), SyncEffects(2, Zxid.Zero, Z(1, 2), Z(2, 7)));
        Assert.Contains(new Send(One, new Trunc(Z(1, 1))), SyncEffects(2, Zxid.Zero, Z(1, 1), Z(2, 7)));
        Assert.Contains(new Send(One, new Trunc(Z(1, 2))), SyncEffects(1, Zxid.Zero, Z(1, 5)));
    }

    [Fact, Trait("Rule", "ZAB-SYNC-2")]
    public void A_follower_gets_SNAP_if_the_common_point_lies_before_the_leaders_snapshot()
    {
        var trimmed = LeaderDisk with { History = LeaderDisk.History.TrimmedTo(Z(1, 2)) };
        var effects = Server(3).After(Leading(Server(3), trimmed), One.Sends(new CEpoch(3)), new Persisted(1),
            One.Sends(new AckEpoch(true, 1, Z(1, 1), [Zxid.Zero, Z(1, 1)]))).Effects;
        Assert.Equal<Effect>(
        [
            new SendSnapshot(One),
            new Send(One, new Propose(Z(3, 1), Text)),
            new Send(One, new NewLeader(4, Z(3, 1))),
        ], effects.Skip(2));
    }

    [Fact, Trait("Rule", "ZAB-SYNC-3")]
    public void A_follower_gets_new_proposals_during_its_synchronization()
    {
        var late = Server(3).After(Established(Server(3)), Two.Sends(new CEpoch(0)),
            Two.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero]))).State;
        Assert.Contains(new Send(Two, new Propose(Z(1, 1), Text)), Server(3).After(late, new Proposed(Text)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-4")]
    public void A_follower_leaves_its_leader_if_DIFF_does_not_begin_at_the_end_of_its_history() =>
        Assert.Equal(Phase.Election,
            Server(1).After(AwaitsHistory(Server(1), Disk(1, 1, Z(1, 1))), Three.Sends(new Diff(Z(1, 2)))).State.Phase);

    [Fact, Trait("Rule", "ZAB-SYNC-5")]
    public void A_follower_that_gets_TRUNC_removes_the_end_of_its_history_from_disk()
    {
        var step = Server(1).After(AwaitsHistory(Server(1), Disk(1, 1, Z(1, 1), Z(1, 2))),
            Three.Sends(new Trunc(Z(1, 1))));
        Assert.Contains(new Persist(new Truncate(Z(1, 1))), step.Effects);
        Assert.Equal(Z(1, 1), step.State.LastZxid);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-5")]
    public void A_follower_never_removes_a_transaction_that_its_service_has_applied()
    {
        var disk = Disk(1, 1) with { History = new(Z(1, 5), []) };
        Assert.Equal(Phase.Election,
            Server(1).After(AwaitsHistory(Server(1), disk), Three.Sends(new Trunc(Z(1, 4)))).State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-6"), Trait("Rule", "ZAB-SYNC-7")]
    public void SNAP_replaces_the_history_in_one_write_and_restores_the_service()
    {
        var step = Server(1).After(AwaitsHistory(Server(1), Disk(1, 1, Z(1, 1), Z(1, 2))),
            Three.Sends(new Snap(Z(3, 4), Text)));
        Assert.Equal<Effect>([new Persist(new InstallSnapshot(Z(3, 4), Text)), new Restore(Z(3, 4), Text)],
            step.Effects);
        Assert.Equal(new(Z(3, 4), []), step.State.Durable.History);
        Assert.Equal(Z(3, 4), step.State.Delivered);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-8"), Trait("Rule", "ZAB-SYNC-9")]
    public void A_follower_acknowledges_NEWLEADER_after_the_history_and_the_epoch_are_on_disk()
    {
        var received = Server(1).After(AwaitsHistory(Server(1)), Three.Sends(new Diff(Zxid.Zero)),
            Three.Sends(new Propose(Z(8, 1), Text)));
        Assert.Equal(0, received.State.Durable.CurrentEpoch);
        var entering = Server(1).After(received.State, Three.Sends(new NewLeader(9, Z(8, 1))));
        Assert.Equal<Effect>([new Persist(new EnterEpoch(9))], entering.Effects);
        var half = Server(1).After(entering.State, new Persisted(1));
        Assert.Empty(half.Effects);
        Assert.Equal<Effect>([new Send(Three, new AckNewLeader(9, Z(8, 1)))],
            Server(1).After(half.State, new Persisted(1)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-8")]
    public void A_follower_leaves_its_leader_if_the_zxid_in_NEWLEADER_is_not_its_own_last_zxid() =>
        Assert.Equal(Phase.Election,
            Server(1).After(AwaitsHistory(Server(1)),
                Three.Sends(new Diff(Zxid.Zero)), Three.Sends(new NewLeader(9, Z(1, 1)))).State.Phase);

    [Fact, Trait("Rule", "ZAB-SYNC-10")]
    public void A_leader_counts_towards_the_NEWLEADER_quorum_only_once_its_epoch_is_on_its_own_disk()
    {
        var synchronizing = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0)), new Persisted(1),
            One.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])), One.Sends(new AckNewLeader(1, Zxid.Zero))).State;
        Assert.False(synchronizing.IsEstablished);
        Assert.True(Server(3).After(synchronizing, new Persisted(1)).State.IsEstablished);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-10")]
    public void A_leader_ignores_an_acknowledgement_of_NEWLEADER_for_another_epoch()
    {
        var synchronizing = Server(3).After(Leading(Server(3), Disk(4, 4)), One.Sends(new CEpoch(4)), new Persisted(1),
            One.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])), new Persisted(1)).State;
        Assert.NotNull(Server(3).After(synchronizing, One.Sends(new AckNewLeader(4, Zxid.Zero))).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-11")]
    public void An_established_leader_delivers_its_initial_history_and_then_serves_clients()
    {
        var step = Server(3).After(Leading(Server(3), LeaderDisk), One.Sends(new CEpoch(3)), new Persisted(1),
            One.Sends(new AckEpoch(true, 3, Z(3, 1), [Zxid.Zero, Z(1, 2), Z(3, 1)])), new Persisted(1),
            One.Sends(new AckNewLeader(4, Z(3, 1))));
        Assert.Equal<Effect>(
        [
            new Deliver(Z(1, 1), Text),
            new Deliver(Z(1, 2), Text),
            new Deliver(Z(3, 1), Text),
            new Send(One, new UpToDate(Z(3, 1))),
            new Activate(4, Three),
            new SetAlarm(Alarm.Heartbeat),
            new SetAlarm(Alarm.QuorumCheck),
        ], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-12")]
    public void A_follower_that_joins_late_gets_UPTODATE_with_the_last_committed_zxid()
    {
        var proposed = Server(3).After(Established(Server(3)), new Proposed(Text), One.Sends(new Ack(Z(1, 1))),
            new Persisted(1), new Proposed(Text)).State;
        var step = Server(3).After(proposed, Two.Sends(new CEpoch(0)),
            Two.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])), Two.Sends(new AckNewLeader(1, Z(1, 2))));
        Assert.Equal<Effect>([new Send(Two, new UpToDate(Z(1, 1)))], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-13")]
    public void A_follower_delivers_nothing_before_UPTODATE()
    {
        var entered = Server(1).After(AwaitsHistory(Server(1)), Three.Sends(new Diff(Zxid.Zero)),
            Three.Sends(new Propose(Z(8, 1), Text)), Three.Sends(new Propose(Z(8, 2), Text)),
            Three.Sends(new NewLeader(9, Z(8, 2))), new Persisted(3));
        Assert.Equal(Zxid.Zero, entered.State.Delivered);
        var step = Server(1).After(entered.State, Three.Sends(new UpToDate(Z(8, 1))));
        Assert.Equal<Effect>([new Deliver(Z(8, 1), Text), new Activate(9, Three), new SetAlarm(Alarm.LeaderSilent)],
            step.Effects);
    }
}
