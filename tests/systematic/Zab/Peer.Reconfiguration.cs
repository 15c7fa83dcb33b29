using Reference.Zab;

namespace Reference.Systematic.Zab;

public class ReconfigurationTests
{
    [Fact, Trait("Rule", "ZAB-RECONF-2"), Trait("Rule", "ZAB-RECONF-4")]
    public void A_change_waits_for_a_majority_of_the_old_voters()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [1, 2, 3]);
        ensemble.HoldDisk(1);

        ensemble.Change();
        Assert.Equal("{1}→{1,2,3}", MembersOf(ensemble.Run(), 2));

        ensemble.HoldDisk(1, held: false);
        Assert.Equal("{1,2,3}", MembersOf(ensemble.Run(), 2));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-5")]
    public void The_old_voters_can_be_switched_off_as_soon_as_a_change_is_delivered()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [2, 3]);
        ensemble.Change();
        var change = ensemble[1].LastZxid;
        while (ensemble[1].Delivered < change) Assert.True(ensemble.RunOneEvent());

        ensemble.Kill(1);

        Assert.Contains(change, ensemble.Applied(ensemble.Run().Leader));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-6")]
    public void A_removed_leader_resigns_at_its_next_heartbeat_and_follows()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 3, [1, 2]);
        ensemble.Change();
        Assert.Equal(3, ensemble.Run().Leader);

        ensemble.Fire(3, Alarm.Heartbeat);

        Assert.Equal(2, ensemble.Run().Leader);
        Assert.True(Liveness.ServesUnder(ensemble[3], ensemble[2]));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-7")]
    public void A_joiner_that_lacks_the_change_elects_the_server_that_has_it()
    {
        var ensemble = new ScriptedEnsemble(servers: 2, founders: 1, [1, 2]);
        ensemble.HoldDisk(2);
        ensemble.Change();
        ensemble.Run().Kill(2);
        ensemble.Kill(1);
        ensemble.HoldDisk(2, held: false);
        Assert.Equal("{1}", MembersOf(ensemble.Start(1, 2), 2));

        Assert.Equal("{1,2}", MembersOf(ensemble.Run(), 2));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-7")]
    public void A_joiner_begins_to_serve_when_it_has_its_vote()
    {
        var ensemble = new ScriptedEnsemble(servers: 2, founders: 1, [1, 2]);
        ensemble.LoseDisk(2);
        ensemble.Start(2).Effects.Clear();

        while (!ensemble.Effects.Exists(done => done is (2, Activate))) Assert.True(ensemble.RunOneEvent());

        Assert.True(ensemble[2].HasVote);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-1")]
    public void A_change_that_is_truncated_is_no_longer_in_force()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 3, [[3]]);
        ensemble.Cut(3, 1);
        ensemble.Cut(3, 2);
        ensemble.Change();
        ensemble.Run().Kill(3);
        Assert.Equal("{1,2,3}→{3}", MembersOf(ensemble.Start(3), 3));

        ensemble.Heal(3, 1);
        ensemble.Heal(3, 2);

        Assert.Equal("{1,2,3}", MembersOf(ensemble.Run(), 3));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-3")]
    public void A_leader_names_the_first_reason_against_a_change()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [1, 2]);
        var (rules, wanted) = (ensemble.RulesOf(1), new MemberConfig([new(1), new(3)]));
        var ofRelease = new Received(new(2), new Notification(default, 1, Standing.Following));

        Assert.Null(rules.ObjectionTo(ensemble[1], wanted));
        Assert.Equal(Objection.FixedMember, rules.ObjectionTo(rules.Take(ensemble[1], ofRelease).State, wanted));
        ensemble.Kill(3);
        Assert.Equal(Objection.NoQuorum, rules.ObjectionTo(ensemble[1], wanted));
        Assert.Empty(rules.Take(ensemble[1], new Proposed(new(default) { Members = wanted })).Effects);
        ensemble.Change();
        Assert.Equal(Objection.InProgress, rules.ObjectionTo(ensemble[1], wanted));
        Assert.Equal(Objection.OtherVersion, rules.ObjectionTo(ensemble.Run()[1], wanted));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-8")]
    public void Joiners_that_list_each_other_elect_nobody()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [1, 2, 3]);

        ensemble.Kill(1);
        ensemble.Run();

        Assert.All([2, 3], id => Assert.Equal((true, Phase.Election), (ensemble[id].HasVote, ensemble[id].Phase)));
    }

    private static string MembersOf(ScriptedEnsemble ensemble, int id) =>
        $"{ensemble.RulesOf(id).MembersOf(ensemble[id])}";
}
