using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Elections among replicas whose logs are damaged, or whose disks are full or offline.</summary>
public partial class ControllerTests
{
    // Each log is given as its start offset, its end offset, the offset below which it has lost segments, and its
    // leader epochs as epoch@offset.
    [Theory, Trait("Rule", "CTRL-DISK-2")]
    [InlineData("0 5 0 1@0", "0 9 0 1@0", 3, 3)]
    [InlineData("0 9 0 1@0 2@5", "0 5 0 1@0", 2, 2)]
    [InlineData("0 5 0 1@0", "7 9 0 2@7", 3, 3)]            // retention has passed the other's end
    [InlineData("4 9 4 1@4", "2 9 2 1@2", 3, 3)]            // both lack their oldest segments
    [InlineData("4 9 4 1@4", "2 8 2 1@2", -1, 2)]
    [InlineData("0 5 0 1@0", "4 9 4 1@4", -1, 3)]           // each has records that the other lacks
    [InlineData("0 5 0 1@0", "0 9 6 1@0", -1, 3)]
    [InlineData("0 7 0 1@0", "0 9 0 1@0 2@5", -1, 3)]       // they differ from offset 5 on
    [InlineData("0 9 0 1@0", "0 7 0 1@0 2@5", -1, 3)]
    [InlineData("0 0 0", "0 9 0 1@0", -1, 3)]
    [InlineData("2 2 0", "2 9 0 1@2", -1, 3)]
    [InlineData("0 0 0", null, -1, 3)]                      // an older release reports nothing
    public void Electing_a_damaged_replica_needs_unclean_ElectLeaders_unless_it_has_all_other_replicas_records(
        string second, string? third, int byItself, int onRequest)
    {
        var cluster = WithoutIntactReplica(second, third);
        Restart(cluster, Two, lost: Lost);
        Assert.Equal(BrokerId.None, cluster.StateOf("t")!.Leader);

        Restart(cluster, Three, lost: Lost);
        Assert.Equal(byItself, cluster.StateOf("t")!.Leader.Value);

        cluster.Call(call => new HoldElections(call, [], All: true, Unclean: true, 30_000));
        cluster.Run();
        Assert.Equal(onRequest, cluster.StateOf("t")!.Leader.Value);
    }

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public void The_controller_discards_a_replicas_reported_log_range_when_its_broker_restarts()
    {
        var cluster = WithoutIntactReplica("0 9 0 1@0", "0 5 0 1@0");
        Restart(cluster, Two, lost: Lost);
        KillAndExpire(cluster, Two);
        Restart(cluster, Three, lost: Lost);
        cluster.Nodes[Two].Log = LogOf("0 3 0 1@0");

        Restart(cluster, Two);

        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
    }

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public void A_damaged_replica_of___transaction_state_is_not_elected_automatically()
    {
        const string Topic = "__transaction_state";
        var cluster = Started();
        cluster.Create(SmallCluster.Topic(Topic, NoSettings, 3));
        KillAndExpire(cluster, Three);
        cluster.Nodes[Three].Log = LogOf("0 9 0 0@0");

        Restart(cluster, Three, lost: new([new(Topic, 0)]));

        Assert.Equal(BrokerId.None, cluster.StateOf(Topic)!.Leader);
    }

    [Theory, InlineData("false"), InlineData("true"), Trait("Rule", "CTRL-DISK-4")]
    public void The_last_replica_in_the_ISR_stays_there_but_does_not_lead_while_its_folder_is_offline(string unclean)
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", NoSettings.Add("unclean.leader.election.enable", unclean), 2, 3));
        KillAndExpire(cluster, Three);
        KillAndExpire(cluster, Two);
        cluster.Nodes[Two].Folder = FolderState.Offline;

        Restart(cluster, Two);
        Assert.Equal((BrokerId.None, Two), (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.Isr.Single()));

        KillAndExpire(cluster, Two);
        cluster.Nodes[Two].Folder = FolderState.Working;
        Restart(cluster, Two);
        Assert.Equal(Two, cluster.StateOf("t")!.Leader);
    }

    [Fact, Trait("Rule", "CTRL-DISK-2")]
    public void A_log_that_has_lost_its_oldest_segments_leads_beside_a_replica_that_never_had_a_record()
    {
        var cluster = WithoutIntactReplica("4 9 4 1@4", "0 0 0");
        cluster.Nodes[Three].Log = cluster.Nodes[Three].Log! with { IsIncomplete = false };

        Restart(cluster, Two, lost: Lost);
        Restart(cluster, Three, lost: Lost);

        Assert.Equal(Two, cluster.StateOf("t")!.Leader);
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "CTRL-DISK-4")]
    public void A_replica_on_a_full_disk_leads_only_if_no_other_in_the_ISR_has_room(bool areBothFull)
    {
        var cluster = Started();
        cluster.Nodes[Two].Folder = FolderState.Full;
        if (areBothFull) cluster.Nodes[Three].Folder = FolderState.Full;

        cluster.Create(SmallCluster.Topic("t", MinIsrTwo, 2, 3));
        cluster.Run();

        var state = cluster.StateOf("t")!;
        Assert.Equal(state.Leader, state.Isr.Single());
        Assert.Single(state.Elr);
        Assert.True(areBothFull || state.Leader == Three);
    }

    [Fact, Trait("Rule", "CTRL-DISK-4")]
    public void A_full_replica_takes_over_at_once_from_a_leader_that_has_lost_its_log()
    {
        var cluster = Started();
        cluster.Nodes[Three].Folder = FolderState.Full;
        cluster.Create(SmallCluster.Topic("t", MinIsrTwo, 2, 3));
        cluster.Run();
        var epoch = cluster.StateOf("t")!.LeaderEpoch;
        var controller = cluster.Active;

        // The controller sees only the new registration, and never that the broker was gone.
        controller.IsPaused = true;
        cluster.Kill(Two);
        cluster.Start(Two, lost: Lost);
        cluster.Run(retry: false);
        controller.IsPaused = false;
        cluster.Run();

        Assert.Equal((Three, epoch.Next), (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.LeaderEpoch));
    }

    [Fact, Trait("Rule", "CTRL-DISK-4")]
    public void A_full_replica_in_the_ISR_takes_over_from_a_leader_that_is_shutting_down()
    {
        var cluster = Started();
        cluster.Nodes[Three].Folder = FolderState.Full;
        cluster.Create(SmallCluster.Topic("t", NoSettings, 2, 3));
        cluster.Run();
        Assert.True(cluster.WriteIsr(Operator.T0, [Two, Three], []));

        cluster.Take(cluster.Active, true, new ControlledShutdown(new(50), Two, cluster.Nodes[Two].Registration.Epoch));
        cluster.Run();

        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
    }

    private static SmallCluster WithoutIntactReplica(string second, string? third)
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", NoSettings, 2, 3));
        KillAndExpire(cluster, Three);
        KillAndExpire(cluster, Two);
        (cluster.Nodes[Two].Log, cluster.Nodes[Three].Log) = (LogOf(second), third is null ? null : LogOf(third));
        return cluster;
    }

    private static LogExtent LogOf(string text)
    {
        var n = Array.ConvertAll(text.Split(' ', '@'), int.Parse);
        var epochs = n[3..].Chunk(2).Aggregate(
            Reference.Replication.Replicas.LeaderEpochs.Empty, (all, next) => all.Enter(new(next[0]), next[1]));
        return new(n[0], n[1], epochs, n[2], IsIncomplete: true, LeaderEpoch.None);
    }
}
