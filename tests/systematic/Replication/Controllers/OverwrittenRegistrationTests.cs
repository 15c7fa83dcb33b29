using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Tests a race between the controller and a broker that leads a partition. First, the controller sends an
/// update of the broker's registration to ZooKeeper, but the update is delayed. Next, the broker loses power, restarts
/// and registers again. Finally, the old update arrives and overwrites the new registration.</summary>
public class OverwrittenRegistrationTests
{
    private static readonly BrokerId Leader = new(3);

    [Fact, Trait("Rule", "CTRL-REBOOT-4")]
    public void A_delayed_controller_write_does_not_erase_the_data_loss_flag_of_a_rebooted_broker()
    {
        var cluster = AfterLateWrite(settings => new Controller(settings));

        Assert.DoesNotContain(Leader, cluster.StateOf("t")!.Isr);
        Assert.True(cluster.Nodes[Leader].Registration.TailKept);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-4")]
    public void A_delayed_controller_write_without_the_broker_epoch_would_erase_a_data_loss_flag() =>
        Assert.Contains(Leader, AfterLateWrite(settings => new OmitsBrokerEpoch(settings)).StateOf("t")!.Isr);

    private static SmallCluster AfterLateWrite(Func<ControllerSettings, Controller> newController)
    {
        var cluster = new SmallCluster(controller: newController);
        cluster.StartAll();
        cluster.Create(SmallCluster.Topic("t", ImmutableDictionary<string, string?>.Empty, 3, 2, 1));
        var controller = cluster.Active;

        WhilePaused(controller, () => Restart(tailKept: true, new([new("other", 0)])));
        while (!controller.State.Writes.Any(write => write is ClearLossReport)) Assert.True(cluster.Step());
        WhilePaused(controller, () => Restart(tailKept: false, LostLogs.None));
        cluster.Run();
        return cluster;

        void Restart(bool tailKept, LostLogs lost)
        {
            cluster.Kill(Leader);
            cluster.Start(Leader, tailKept, lost);
            cluster.Run(retry: false);
        }
    }

    private static void WhilePaused(SmallCluster.Node node, Action action)
    {
        node.IsPaused = true;
        action();
        node.IsPaused = false;
    }

    private sealed class OmitsBrokerEpoch(ControllerSettings settings) : Controller(settings)
    {
        protected override SetEntry ClearReport(RegisteredBroker broker) => base.ClearReport(broker) with
        {
            Value = WithoutLossReport(broker) with { ClearedFor = BrokerEpoch.Unknown },
        };
    }
}
