using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>
/// An operator's actions on the partition t-0 in a cluster of four brokers. Each returns when the cluster is idle
/// again.
/// </summary>
internal static class Operator
{
    public static readonly PartitionId T0 = new("t", 0);

    public static ImmutableArray<BrokerId> Ids(params int[] brokers) => [.. brokers.Select(id => new BrokerId(id))];

    public static SmallCluster WithTopic(params int[] replicas)
    {
        var cluster = new SmallCluster(brokers: 4);
        cluster.StartAll();
        cluster.Create(SmallCluster.Topic("t", [], replicas));
        return cluster;
    }

    public static string Placement(this SmallCluster cluster) => $"{cluster.AssignmentOf("t")}";

    public static AnswerPartitions Ask(this SmallCluster cluster, Func<CallId, Input> request)
    {
        var call = cluster.Call(request);
        cluster.Run();
        return Assert.IsType<AnswerPartitions>(cluster.Answers[call]);
    }

    public static ErrorCode Move(this SmallCluster cluster, params int[] target) =>
        Assert.Single(cluster.Ask(c => new MovePartitions(c, [new(T0, Ids(target))], 1000)).Partitions).Error;

    public static ErrorCode Cancel(this SmallCluster cluster) =>
        Assert.Single(cluster.Ask(c => new MovePartitions(c, [new(T0, [], Cancels: true)], 1000)).Partitions).Error;

    public static ErrorCode Elect(this SmallCluster cluster, bool unclean) =>
        Assert.Single(cluster.Ask(c => new HoldElections(c, [T0], All: false, unclean, 1000)).Partitions).Error;

    public static void AskByZnode(this SmallCluster cluster, params ImmutableArray<PartitionTarget> targets)
    {
        Assert.True(cluster.Write(0, new CreateEntry(MetadataKey.Reassignments, new TargetList(targets))));
        cluster.Run();
    }

    /// <summary>The leader writes an ISR.</summary>
    public static void SetIsr(this SmallCluster cluster, params int[] isr)
    {
        cluster.Run();
        Assert.True(cluster.WriteIsr(T0, BrokerSet.Of(Ids(isr)), []));
        cluster.Run();
    }

    /// <summary>A broker is killed, and its session ends.</summary>
    public static void Lose(this SmallCluster cluster, int broker)
    {
        cluster.Kill(new(broker));
        cluster.EndSession(new BrokerId(broker));
        cluster.Run();
    }
}
