using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerRejoiningTests
{
    [Fact, Trait("Rule", "ZAB-VOTE-1")]
    public void A_leader_does_not_count_followers_that_lost_their_data_when_it_chooses_its_epoch()
    {
        var asked = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0) { HasVote = false }));
        Assert.Equal(0, asked.State.Leading!.Epoch);
        Assert.Equal(1, Server(3).After(asked.State, Two.Sends(new CEpoch(0))).State.Leading!.Epoch);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-1")]
    public void A_follower_that_lost_its_data_promises_no_epoch_and_acknowledges_no_proposal()
    {
        var joining = Server(1).After(Peer.Recover(Durable.Empty), new Started(), new Connected(Two),
            new Connected(Three), Two.Votes(Three, standing: Standing.Following),
            Three.Votes(Three, standing: Standing.Leading));
        Assert.Contains(new Send(Three, new CEpoch(0) { HasVote = false }), joining.Effects);

        var answered = Server(1).After(joining.State, Three.Sends(new NewEpoch(1)), new Persisted(1));
        Assert.False(answered.Effects.OfType<Send>().Select(s => s.Message).OfType<AckEpoch>().Single().Promised);

        var proposed = Server(1).After(answered.State, Three.Sends(new Diff(Zxid.Zero)),
            Three.Sends(new NewLeader(1, Zxid.Zero)), new Persisted(1), Three.Sends(new UpToDate(Zxid.Zero)),
            Three.Sends(new Propose(Z(1, 1), Text)), new Persisted(1));
        Assert.Empty(proposed.Effects);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2")]
    public void A_new_ensemble_elects_a_leader_only_after_all_its_servers_have_started()
    {
        var ensemble = new ScriptedEnsemble();
        foreach (var id in (int[])[1, 2, 3]) ensemble.LoseDisk(id);
        ensemble.Start(1, 2).Run();
        Assert.All([ensemble[1], ensemble[2]], s => Assert.Equal((Phase.Election, false), (s.Phase, s.HasVote)));

        ensemble.Start(3).Run();
        Assert.All([ensemble[1], ensemble[2], ensemble[3]],
            s => Assert.Equal((Phase.Broadcast, true), (s.Phase, s.HasVote)));
    }

    [Fact, Trait("Rule", "ZAB-VOTE-1")]
    public void A_new_ensemble_elects_a_leader_although_one_servers_first_disk_write_is_slow()
    {
        var ensemble = new ScriptedEnsemble();
        foreach (var id in (int[])[1, 2, 3]) ensemble.LoseDisk(id);
        ensemble.HoldDisk(1);
        ensemble.Start(1, 2, 3);
        while (!ensemble[2].HasVote) Assert.True(ensemble.RunOneEvent());

        // Server 2 votes for server 3, but dies before it accepts the new epoch. Server 1 is still recording on disk
        // that it may vote.
        ensemble.HoldDisk(2);
        ensemble.Run().Kill(2);
        ensemble.HoldDisk(1, held: false);
        ensemble.Run();

        Assert.Equal((Phase.Broadcast, Phase.Broadcast), (ensemble[1].Phase, ensemble[3].Phase));
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2")]
    public void Two_servers_with_empty_disks_elect_no_leader_while_the_third_has_data()
    {
        var ensemble = new ScriptedEnsemble().Start(1, 2, 3).Run();
        ensemble.Propose(ensemble.Leader, "a");
        ensemble.Run();
        foreach (var id in (int[])[1, 2, 3]) ensemble.Kill(id);
        ensemble.LoseDisk(1);
        ensemble.LoseDisk(2);

        ensemble.Start(1, 2, 3).Run();
        Assert.All([ensemble[1], ensemble[2], ensemble[3]], s => Assert.False(s.IsEstablished));
        Assert.All([ensemble[1], ensemble[2]], s => Assert.False(s.HasVote));
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    [Trait("Rule", "ZAB-VOTE-3"), Trait("Rule", "ZAB-VOTE-4")]
    public void A_server_that_lost_its_disk_syncs_with_the_leader_and_may_then_vote_again(int emptied)
    {
        var ensemble = new ScriptedEnsemble().Start(1, 2, 3).Run();
        ensemble.Propose(ensemble.Leader, "a");
        ensemble.Run();
        ensemble.LoseDisk(emptied);
        ensemble.Run().Start(emptied).Run();
        Assert.True(ensemble[emptied].HasVote);

        // Now this server is needed for a quorum, because another server is down.
        ensemble.Kill(emptied % 3 + 1);
        ensemble.Run();
        ensemble.Propose(ensemble.Leader, "b");
        ensemble.Run();
        Assert.Equal(ensemble[emptied].LastZxid, ensemble.Applied(emptied)[^1]);
        Assert.Equal(Z(1, 1), ensemble.Applied(emptied)[0]);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-3")]
    public void A_leader_proposes_an_empty_transaction_so_that_a_wiped_follower_may_vote_again()
    {
        var filled = Server(3).After(Established(Server(3)), Two.Sends(new CEpoch(0) { HasVote = false }),
            Two.Sends(new AckEpoch(false, 0, Zxid.Zero, [Zxid.Zero])), Two.Sends(new AckNewLeader(1, Zxid.Zero)));
        Assert.Equal<Effect>(
        [
            new Send(Two, new UpToDate(Zxid.Zero)),
            new Persist(new Append(Z(1, 1), Payload.Empty)),
            new Send(One, new Propose(Z(1, 1), Payload.Empty)),
            new Send(Two, new Propose(Z(1, 1), Payload.Empty)),
        ], filled.Effects);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-4")]
    public void A_wiped_follower_may_not_vote_until_a_transaction_proposed_after_its_sync_commits()
    {
        var joined = Server(1).After(Peer.Recover(Durable.Empty), new Started(), new Connected(Two),
            new Connected(Three), Two.Votes(Three, standing: Standing.Following),
            Three.Votes(Three, standing: Standing.Leading), Three.Sends(new NewEpoch(1)), new Persisted(1),
            Three.Sends(new Diff(Zxid.Zero)), Three.Sends(new Propose(Z(1, 1), Text)),
            Three.Sends(new NewLeader(1, Z(1, 1))), new Persisted(2), Three.Sends(new UpToDate(Zxid.Zero)),
            Three.Sends(new Commit(Z(1, 1))));
        Assert.False(joined.State.Durable.HasVote);

        var proven = Server(1).After(joined.State, Three.Sends(new Propose(Z(1, 2), Payload.Empty)), new Persisted(1),
            Three.Sends(new Commit(Z(1, 2))));
        Assert.Contains(new Persist(new GainVote()), proven.Effects);
        Assert.Contains(new Send(Three, new Ack(Z(1, 2))), Server(1).After(proven.State, new Persisted(1)).Effects);
    }
}
