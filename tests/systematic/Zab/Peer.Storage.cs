using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerStorageTests
{
    [Fact, Trait("Rule", "ZAB-DISK-1")]
    public void A_write_counts_as_durable_only_after_it_has_finished()
    {
        var issued = Server(1).After(AwaitsEpoch(Server(1)), Three.Sends(new NewEpoch(9))).State;
        Assert.Equal((9, 0), (issued.Durable.AcceptedEpoch, issued.SyncedAcceptedEpoch));
        var done = Server(1).After(issued, new Persisted(1));
        Assert.Equal(9, done.State.SyncedAcceptedEpoch);
        Assert.True(done.State.Outstanding.Writes.IsEmpty);
    }

    [Fact, Trait("Rule", "ZAB-DISK-2")]
    public void A_write_that_finishes_after_a_follower_left_its_leader_is_kept_but_not_acknowledged()
    {
        var left = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text)), new Disconnected(Three),
            new Connected(Three)).State;
        Assert.Equal(Z(9, 1), left.LastZxid);
        var step = Server(1).After(left, new Persisted(1));
        Assert.Empty(step.Effects);
        Assert.True(step.State.Outstanding.Writes.IsEmpty);
    }

    [Fact, Trait("Rule", "ZAB-DISK-2")]
    public void A_follower_that_rejoins_an_epoch_acknowledges_only_writes_begun_since_it_rejoined()
    {
        var entering = Server(1).After(AwaitsHistory(Server(1)), Three.Sends(new Diff(Zxid.Zero)),
            Three.Sends(new NewLeader(9, Zxid.Zero))).State;
        var again = Server(1).After(entering, new Disconnected(Three), new Connected(Three),
            Three.Votes(Three, 2, epoch: 9), Three.Votes(Three, 2, Standing.Leading, epoch: 9),
            Three.Sends(new NewEpoch(9)), Three.Sends(new Diff(Zxid.Zero)), Three.Sends(new Propose(Z(9, 1), Text)),
            Three.Sends(new NewLeader(9, Z(9, 1)))).State;
        var half = Server(1).After(again, new Persisted(1));
        Assert.Empty(half.Effects);
        Assert.Equal<Effect>([new Send(Three, new AckNewLeader(9, Z(9, 1)))],
            Server(1).After(half.State, new Persisted(2)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISK-3")]
    public void A_restarted_server_treats_the_transactions_in_its_snapshot_as_already_delivered()
    {
        var recovered = Peer.Recover(new(3, 2, new(Z(2, 5), [new(Z(2, 6), Text)])));
        Assert.Equal((Z(2, 5), Z(2, 6), 2), (recovered.Delivered, recovered.LastZxid, recovered.SyncedCurrentEpoch));
    }

    [Fact, Trait("Rule", "ZAB-DISK-3")]
    public void A_log_entry_that_the_snapshot_covers_is_ignored()
    {
        var disk = new Durable(1, 1, new(Z(1, 1), []));
        Assert.Equal(disk, disk.After(new Append(Z(1, 1), Text)));
    }

    [Fact, Trait("Rule", "ZAB-DISK-4")]
    public void A_snapshot_contains_only_delivered_transactions()
    {
        var proposed = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text)),
            Three.Sends(new Propose(Z(9, 2), Text)), Three.Sends(new Commit(Z(9, 1)))).State;
        Assert.Equal<Effect>([new TakeSnapshot(Z(9, 1))], Server(1).After(proposed, new SnapshotWanted()).Effects);
    }

    [Theory, Trait("Rule", "ZAB-DISK-5")]
    [InlineData(0, 2u)]
    [InlineData(1, 1u)]
    [InlineData(9, 0u)]
    public void After_a_snapshot_only_the_last_few_of_its_transactions_stay_in_memory(int retained, uint counter)
    {
        var delivered = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), Text)),
            Three.Sends(new Propose(Z(9, 2), Text)), Three.Sends(new Propose(Z(9, 3), Text)),
            Three.Sends(new Commit(Z(9, 2)))).State;
        var step = Server(1, retained: retained).After(delivered, new SnapshotTaken(Z(9, 2)));
        Assert.Equal(counter == 0 ? Zxid.Zero : Z(9, counter), step.State.Durable.History.Base);
        Assert.Equal(Z(9, 3), step.State.LastZxid);
    }

    [Fact, Trait("Rule", "ZAB-DISK-5")]
    public void After_a_snapshot_at_most_32_MiB_of_its_transactions_stay_in_memory()
    {
        var large = new Payload(new byte[16 << 20]);
        var delivered = Server(1).After(Serving(Server(1)), Three.Sends(new Propose(Z(9, 1), large)),
            Three.Sends(new Propose(Z(9, 2), large)), Three.Sends(new Propose(Z(9, 3), large)),
            Three.Sends(new Commit(Z(9, 3)))).State;
        var step = Server(1, retained: 9).After(delivered, new SnapshotTaken(Z(9, 3)));
        Assert.Equal(Z(9, 1), step.State.Durable.History.Base);
    }
}
