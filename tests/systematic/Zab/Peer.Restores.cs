using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerRestoresTests
{
    private static readonly Durable Restored = Disk(2, 2) with { IsRestored = true };
    private static readonly CEpoch JoinsRestored = new(2) { IsRestored = true };
    private static readonly AckEpoch Promise = new(true, 2, Zxid.Zero, [Zxid.Zero]);

    [Fact, Trait("Rule", "ZAB-VOTE-5")]
    public void A_restored_server_gains_its_vote_only_when_no_other_voter_has_a_leader()
    {
        var waiting = Server(1).After(Looking(Server(1), Restored with { HasVote = false }),
            Two.Votes(Two), Three.Votes(Two, standing: Standing.Following));
        Assert.False(waiting.State.Durable.HasVote);

        Assert.Contains(new Persist(new GainVote()), Server(1).After(waiting.State, Three.Votes(Two)).Effects);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-5")]
    public void A_restored_and_a_stale_voter_elect_no_leader_until_the_third_is_up()
    {
        var ensemble = new ScriptedEnsemble().Start(1, 2, 3).Run();
        var backup = ensemble.DiskOf(1);
        ensemble.Kill(2);
        ensemble.Run().Propose(3, "a");
        ensemble.Run().Kill(3);

        ensemble.Restore(1, backup);
        ensemble.Start(1, 2).Run();
        Assert.All([ensemble[1], ensemble[2]], s => Assert.Equal(Phase.Election, s.Phase));

        ensemble.Start(3).Run();
        Assert.All([1, 2, 3], id => Assert.Equal((true, Z(1, 1)), (ensemble[id].HasVote, ensemble.Applied(id)[0])));
    }

    [Fact, Trait("Rule", "ZAB-VOTE-6")]
    public void A_leader_that_needs_a_restored_follower_waits_for_the_CEPOCH_and_ACKEPOCH_of_all_voters()
    {
        var joined = Server(3).After(Leading(Server(3), Disk(2, 2)), One.Sends(JoinsRestored)).State;
        Assert.Equal(0, joined.Epoch);

        var promised = Server(3).After(joined, Two.Sends(JoinsRestored), new Persisted(1), One.Sends(Promise)).State;
        Assert.Equal(Phase.Discovery, promised.Phase);

        Assert.Equal(Phase.Synchronization, Server(3).After(promised, Two.Sends(Promise)).State.Phase);
        Assert.Equal(Phase.Election, Server(3).After(promised, new Disconnected(Two)).State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-6")]
    public void A_leader_does_not_wait_for_a_restored_follower_if_the_others_are_a_quorum()
    {
        var step = Server(3).After(Leading(Server(3), Disk(2, 2)),
            One.Sends(JoinsRestored), Two.Sends(new CEpoch(2)), new Persisted(1), Two.Sends(Promise));
        Assert.Equal(Phase.Synchronization, step.State.Phase);
    }

    [Theory, InlineData(true, Phase.Election), InlineData(false, Phase.Synchronization), Trait("Rule", "ZAB-VOTE-6")]
    public void A_restored_leader_gives_way_to_a_better_history_without_a_vote_only_if_that_is_restored_too(
        bool isRestored, Phase expected)
    {
        var step = Server(3).After(Leading(Server(3), Restored), One.Sends(JoinsRestored),
            Two.Sends(new CEpoch(2) { HasVote = false, IsRestored = isRestored }), new Persisted(1),
            One.Sends(Promise), Two.Sends(new AckEpoch(false, 2, Z(2, 1), [Zxid.Zero, Z(2, 1)])));
        Assert.Equal(expected, step.State.Phase);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), Trait("Rule", "ZAB-VOTE-6")]
    public void The_latest_backup_wins_if_all_servers_are_restored(int latest)
    {
        var ensemble = new ScriptedEnsemble().Start(1, 2, 3).Run();
        var older = ensemble.DiskOf(1);
        ensemble.Propose(ensemble.Leader, "a");
        var newer = ensemble.Run().DiskOf(1);

        foreach (var id in (int[])[1, 2, 3]) ensemble.Restore(id, id == latest ? newer : older);
        ensemble.Start(1, 2, 3).Run();

        Assert.All([1, 2, 3], id => Assert.Equal((true, Z(1, 1)), (ensemble[id].HasVote, ensemble.Applied(id)[0])));
    }

    [Fact, Trait("Rule", "ZAB-VOTE-7")]
    public void A_restored_leader_skips_a_thousand_epochs()
    {
        var step = Server(3).After(Leading(Server(3), Restored), One.Sends(new CEpoch(3)), Two.Sends(new CEpoch(3)));
        Assert.Equal<Effect>([new Persist(new AcceptEpoch(1003))], step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-DISK-13")]
    public void A_disk_counts_as_restored_until_the_server_enters_an_epoch() => Assert.Equal(
        [true, true, false],
        from write in (Write[])[new GainVote(), new AcceptEpoch(3), new EnterEpoch(2)]
        select Restored.After(write).IsRestored);
}
