using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public partial class ControllerTests
{
    [Theory, InlineData(1, false), InlineData(2, false), InlineData(1, true), Trait("Rule", "CTRL-DISK-3")]
    public void Nobody_leads_unseen_after_a_replica_has_refused_to_lead_in_an_epoch_that_it_knows(
        int minInSync, bool isFull)
    {
        var (before, after) = RefuseToLead(minInSync, epochsBehind: 0, isFull ? FolderState.Full : FolderState.Working);

        Assert.Equal(BrokerId.None, after.Leader);
        Assert.Empty(after.Isr.Union(after.Elr).Union(after.LastKnown));
        Assert.True(after.LeaderEpoch > before.LeaderEpoch);
    }

    [Theory, InlineData(1, 3), InlineData(2, 2), Trait("Rule", "CTRL-DISK-3")]
    public void A_refusal_to_lead_in_a_new_epoch_shows_no_restore(int minInSync, int leader) =>
        Assert.Equal(leader, RefuseToLead(minInSync, epochsBehind: 1, FolderState.Working).After.Leader.Value);

    private static (PartitionState Before, PartitionState After) RefuseToLead(
        int minInSync, int epochsBehind, FolderState folder)
    {
        var cluster = Started();
        var settings = MinIsrTwo.SetItem("min.insync.replicas", $"{minInSync}");
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", settings, 3, 2)).Error);
        var controller = cluster.Active;
        cluster.Take(controller, true, new ControlledShutdown(new(50), Two, cluster.Nodes[Two].Registration.Epoch));
        while (!controller.Sent.TryGetValue(Three, out var sent) || sent.Request is not LeaderAndIsr)
            Assert.True(cluster.Step());
        var before = cluster.StateOf("t")!;
        LogExtent log = new(0, 0, Reference.Replication.Replicas.LeaderEpochs.Empty, 0, false,
            new(before.LeaderEpoch.Value - epochsBehind));

        cluster.Take(controller, true, new Answered(Three, cluster.Nodes[Three].Registration.Epoch, ErrorCode.None,
            [new(new("t", 0), ErrorCode.KafkaStorageError) { Extent = log, Folder = folder }]));
        cluster.Run();
        return (before, cluster.StateOf("t")!);
    }
}
