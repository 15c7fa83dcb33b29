using Reference.Zab;

namespace Reference.Systematic.Zab;

/// <summary>Simulates ensembles of ZAB servers. All invariants are checked after every step.</summary>
public class PeerTests
{
    private static Zxid Z(int epoch, uint counter) => Zxid.Of(epoch, counter);

    [Fact, Trait("Rule", "ZAB-SYNC-11")]
    public void Three_new_servers_elect_the_greatest_id_and_commit_in_order()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        Assert.Equal(3, run.Leader);
        foreach (var text in new[] { "a", "b", "c" }) run.Propose(3, text);
        run.Run();

        for (var id = 1; id <= 3; id++) Assert.Equal([Z(1, 1), Z(1, 2), Z(1, 3)], run.Applied(id));
        Assert.All(Enumerable.Range(1, 3), id => Assert.Contains((id, new Activate(1, new(3))), run.Effects));
    }

    [Fact, Trait("Rule", "ZAB-QUORUM-1")]
    public void A_single_server_is_its_own_quorum()
    {
        var run = new ScriptedEnsemble(1).Start(1).Run();
        run.Propose(1, "a");
        run.Run();
        Assert.Equal([Z(1, 1)], run.Applied(1));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-6")]
    public void A_server_that_starts_late_joins_the_established_leader()
    {
        var run = new ScriptedEnsemble().Start(1, 2).Run();
        Assert.Equal(2, run.Leader);
        run.Start(3).Run();
        run.Fire(3, Alarm.ElectionResend);
        run.Run();
        Assert.Equal(2, run.Leader);
        Assert.Equal(Phase.Broadcast, run[3].Phase);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-1")]
    public void After_a_leader_dies_the_other_servers_keep_every_committed_transaction()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        run.Propose(3, "a");
        run.Run().Kill(3);
        run.Run();
        Assert.Equal(2, run.Leader);
        run.Propose(2, "b");
        run.Run();
        Assert.Equal([Z(1, 1), Z(2, 1)], run.Applied(1));
    }

    [Fact, Trait("Rule", "ZAB-SYNC-4")]
    public void A_follower_that_missed_the_last_transactions_gets_DIFF()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        run.Propose(3, "a");
        run.Run().Kill(1);
        run.Propose(3, "b");
        run.Run().Start(1).Run();
        run.Fire(1, Alarm.ElectionResend);
        run.Run();
        Assert.Contains((3, 1, new Diff(Z(1, 1))), run.Delivered);
        Assert.Equal([Z(1, 1), Z(1, 2)], run.Applied(1));
    }

    [Fact, Trait("Rule", "ZAB-SYNC-5")]
    public void A_deposed_leader_gets_TRUNC_and_removes_its_uncommitted_transactions()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        run.Propose(3, "a");
        run.Run();
        run.Cut(1, 3);
        run.Cut(2, 3);
        run.Propose(3, "lost");
        run.Fire(3, Alarm.QuorumCheck);
        run.Fire(3, Alarm.QuorumCheck);
        run.Run();
        Assert.Equal(2, run.Leader);
        run.Propose(2, "b");
        run.Run();
        run.Heal(1, 3);
        run.Heal(2, 3);
        run.Run();
        run.Fire(3, Alarm.ElectionResend);
        run.Run();
        Assert.Contains((2, 3, new Trunc(Z(1, 1))), run.Delivered);
        Assert.Equal([Z(1, 1), Z(2, 1)], run.Applied(3));
        Assert.Equal(run[2].Durable, run[3].Durable);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-6")]
    public void A_follower_that_missed_more_than_the_leader_has_in_memory_gets_SNAP()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        run.Kill(1);
        run.Propose(3, "a");
        run.Propose(3, "b");
        run.Run().Snapshot(3);
        run.Propose(3, "c");
        run.Run().Start(1).Run();
        run.Fire(1, Alarm.ElectionResend);
        run.Run();
        Assert.Contains(run.Delivered, m => m is (3, 1, Snap { Zxid: var zxid }) && zxid == Z(1, 3));
        Assert.Equal([Z(1, 1), Z(1, 2), Z(1, 3)], run.Applied(1));

        run.Kill(1);
        run.Start(1).Run();
        Assert.Equal(Z(1, 3), run[1].Durable.History.Base);
    }

    [Fact, Trait("Rule", "ZAB-SYNC-3")]
    public void A_transaction_that_is_proposed_during_synchronization_reaches_the_follower()
    {
        var run = new ScriptedEnsemble().Start(2, 3).Run();
        run.Start(1);
        run.HoldDisk(1);
        run.Run();
        run.Fire(1, Alarm.ElectionResend);
        run.Run();
        run.HoldDisk(1, false);
        run.Run();
        run.Propose(3, "a");
        run.Run();
        Assert.Equal([Z(1, 1)], run.Applied(1));
    }

    [Fact, Trait("Rule", "ZAB-BCAST-2")]
    public void A_new_epoch_begins_when_the_zxid_counter_would_overflow()
    {
        var run = new ScriptedEnsemble(lastCounter: 2).Start(1, 2, 3).Run();
        for (var i = 0; i < 3; i++) run.Propose(3, "x");
        run.Run();
        run.Propose(run.Leader, "y");
        run.Run();
        Assert.Equal(2, run[run.Leader].Epoch);
        Assert.Equal([Z(1, 1), Z(1, 2), Z(2, 1)], run.Applied(1));
    }

    [Fact, Trait("Rule", "ZAB-DISK-3")]
    public void Committed_transactions_survive_a_crash_of_all_servers()
    {
        var run = new ScriptedEnsemble().Start(1, 2, 3).Run();
        run.Propose(3, "a");
        run.Run();
        for (var id = 1; id <= 3; id++) run.Kill(id);
        run.Start(1, 2, 3).Run();
        Assert.Equal([Z(1, 1)], run.Applied(2));
        Assert.Equal(2, run[run.Leader].Epoch);
    }
}
