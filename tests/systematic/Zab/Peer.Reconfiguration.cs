using Reference.Zab;

namespace Reference.Systematic.Zab;

public class ReconfigurationTests
{
    [Fact, Trait("Rule", "ZAB-RECONF-2"), Trait("Rule", "ZAB-RECONF-4")]
    public void A_reconfig_waits_for_a_majority_of_the_old_voters()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [1, 2, 3]);
        ensemble.HoldDisk(1);

        ensemble.Change();
        Assert.Equal("{1}→{1,2,3}", MembersOf(ensemble.Run(), 2));

        ensemble.HoldDisk(1, held: false);
        Assert.Equal("{1,2,3}", MembersOf(ensemble.Run(), 2));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-5")]
    public void The_old_voters_can_be_shut_down_as_soon_as_a_reconfig_is_committed()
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

    [Fact, Trait("Rule", "ZAB-RECONF-6")]
    public void A_removed_leader_can_commit_another_reconfig_before_it_resigns()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 3, [1, 2], [1]);
        ensemble.Change(0);
        ensemble.Run().Change(1);

        ensemble.Run().Fire(3, Alarm.Heartbeat);

        Assert.Equal((1, "{1}"), (ensemble.Run().Leader, MembersOf(ensemble, 1)));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-7")]
    public void A_server_that_has_missed_a_reconfig_does_not_count_on_the_voter_that_it_removed()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 3, [1, 3]);
        ensemble.Change();
        var removed = ensemble.RulesOf(2).Take(ensemble.Run()[2], new Connected(new(1)));
        var told = new Received(new(2), removed.Effects.OfType<Send>().Single().Message);

        var stale = ensemble.RulesOf(1).After(Peer.Recover(Durable.New), new Started(), new Connected(new(2)), told);

        Assert.True(stale.State.Vote.IsBlank);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-7")]
    public void A_new_voter_without_the_reconfig_in_its_log_can_elect_a_server_that_has_logged_it()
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
    public void A_joining_server_serves_clients_only_once_it_is_allowed_to_vote()
    {
        var ensemble = new ScriptedEnsemble(servers: 2, founders: 1, [1, 2]);
        ensemble.LoseDisk(2);
        ensemble.Start(2).Effects.Clear();

        while (!ensemble.Effects.Exists(done => done is (2, Activate))) Assert.True(ensemble.RunOneEvent());

        Assert.True(ensemble[2].HasVote);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-1")]
    public void Truncating_an_uncommitted_reconfig_restores_the_old_voters()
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
    public void A_reconfig_is_refused_for_an_old_release_a_missing_quorum_a_pending_reconfig_or_a_bad_version()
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
    public void Two_joining_servers_that_list_each_other_as_voters_cannot_elect_a_leader()
    {
        var ensemble = new ScriptedEnsemble(servers: 3, founders: 1, [1, 2, 3]);

        ensemble.Kill(1);
        ensemble.Run();

        Assert.All([2, 3], id => Assert.Equal((true, Phase.Election), (ensemble[id].HasVote, ensemble[id].Phase)));
    }

    private static string MembersOf(ScriptedEnsemble ensemble, int id) =>
        $"{ensemble.RulesOf(id).MembersOf(ensemble[id])}";
}
