using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class ObserverTests
{
    private static readonly NodeId Four = new(4);

    [Fact, Trait("Rule", "ZAB-OBS-1")]
    public void An_observer_earns_a_vote_by_an_empty_transaction_and_delivers_every_transaction()
    {
        var ensemble = new ScriptedEnsemble(observers: 1).Start(1, 2, 3, 4).Run();

        ensemble.Propose(ensemble.Leader, "a");
        ensemble.Run();

        Assert.Equal([Z(1, 1), Z(1, 2)], ensemble.Applied(4));
        Assert.True(ensemble[4].HasVote);
    }

    [Fact, Trait("Rule", "ZAB-OBS-1")]
    public void One_of_three_voters_and_two_observers_are_not_a_quorum()
    {
        var ensemble = new ScriptedEnsemble(observers: 2).Start(1, 2, 3, 4, 5).Run();
        var applied = ensemble.Applied(3);
        ensemble.HoldDisk(1);
        ensemble.HoldDisk(2);

        ensemble.Propose(3, "a");
        ensemble.Run();
        Assert.Equal(applied, ensemble.Applied(3));

        ensemble.Kill(1);
        ensemble.Kill(2);
        ensemble.Run();
        Assert.All([3, 4, 5], id => Assert.Equal(Phase.Election, ensemble[id].Phase));
    }

    [Fact, Trait("Rule", "ZAB-OBS-2")]
    public void An_observer_follows_each_new_leader_and_catches_up_after_losing_its_disk()
    {
        var ensemble = new ScriptedEnsemble(observers: 1).Start(1, 2, 3).Run();
        ensemble.Propose(3, "a");
        ensemble.Run().Start(4).Run();

        ensemble.Kill(3);
        ensemble.Run().Propose(ensemble.Leader, "b");
        ensemble.Run().LoseDisk(4);
        ensemble.Start(4).Run();

        Assert.Equal([Z(1, 1), Z(1, 2), Z(2, 1), Z(2, 2)], ensemble.Applied(4));
    }

    [Fact, Trait("Rule", "ZAB-OBS-2")]
    public void A_candidate_does_not_wait_for_an_observer()
    {
        var three = Voter(3);
        var looking = three.After(Looking(three), new Connected(Four)).State;

        var step = three.After(looking, One.Votes(Three), Two.Votes(Three));

        Assert.Equal((Standing.Leading, 1), (step.State.Standing, step.State.Round));
    }

    [Fact, Trait("Rule", "ZAB-OBS-3")]
    public void An_observer_gets_the_epoch_only_when_the_leader_is_established()
    {
        var three = Voter(3);
        var asked = three.After(Leading(three), new Connected(Four), Four.Sends(new CEpoch(0)),
            One.Sends(new CEpoch(0)), new Persisted(1));
        Assert.Equal([new Send(One, new NewEpoch(1))], asked.Effects.OfType<Send>());

        var established = three.After(asked.State, One.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])),
            new Persisted(1), One.Sends(new AckNewLeader(1, Zxid.Zero)));
        Assert.Contains(new Send(Four, new NewEpoch(1)), established.Effects);
    }

    [Fact, Trait("Rule", "ZAB-OBS-3")]
    public void An_observer_with_a_later_epoch_makes_the_leader_step_down_so_that_it_can_join_the_next()
    {
        var three = Voter(3);

        var step = three.After(Established(three), new Connected(Four), Four.Sends(new CEpoch(7)));

        Assert.Equal((Phase.Election, 7), (step.State.Phase, step.State.Durable.AcceptedEpoch));
    }

    [Fact, Trait("Rule", "ZAB-INV-29"), Trait("Tier", "Full")]
    public void The_explorer_notices_an_observer_whose_ACK_counts()
    {
        var setup = EnsembleWorlds.WithObserver(EnsembleWorlds.Oracle(s => new Votes(s), rounds: 1, crashes: 0));
        setup = setup with { Invariants = ["ZAB-INV-29"] };

        Assert.Equal("ZAB-INV-29", Explorer.Run(new ZabModel(setup), new(Workers: 1)).Violation?.Broken.Invariant);
    }

    [Theory, Trait("Rule", "ZAB-DISK-10")]
    [InlineData(1, 2, 2), InlineData(2, 1, 3), InlineData(2, 9, 4), InlineData(3, 1, 0), InlineData(0, 0, 0)]
    public void A_restarted_server_applies_its_log_only_up_to_the_committed_zxid_stored_on_its_disk(
        int epoch, uint counter, int count)
    {
        var one = Server(1);
        var looking = Looking(one, Disk(2, 2, Z(1, 1), Z(1, 2), Z(2, 1), Z(2, 2)));

        var step = one.After(looking, new CommitRecalled(Z(epoch, counter)));

        Assert.Equal(count, step.Effects.OfType<Deliver>().Count());
    }

    private static Peer Voter(int id) => new(new(new(id), [One, Two, Three]) { Observers = [Four] });

    private sealed class Votes(PeerSettings settings) : Peer(settings)
    {
        protected override bool HasQuorum(IEnumerable<NodeId> servers) => servers.Distinct().Count() > 1;
    }
}
