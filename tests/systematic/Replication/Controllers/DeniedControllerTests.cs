using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

[Trait("Rule", "CTRL-STORE-2")]
public sealed class DeniedControllerTests
{
    private static readonly Controller Core = new(new(new BrokerId(1)));

    private static readonly ControllerState Active =
        ControllerState.Initial with { Phase = ControllerPhase.Active, Session = 7, Epoch = 3, EpochVersion = 2 };

    [Fact]
    public void A_controller_that_ZooKeeper_denies_a_read_resigns_with_a_fenced_delete_of_its_znode()
    {
        var step = Core.Take(Active, new Denied(IsWrite: false, "NoAuth"));

        Assert.Equal(ControllerPhase.Unconnected, step.State.Phase);
        Assert.Equal(
            [
                "no longer the controller: NoAuth", "write check /controller_epoch v2; remove /controller v-1",
                "start over after a pause",
            ],
            step.Effects.Select(e => e.ToString()));
    }

    [Fact]
    public void A_candidate_whose_election_write_is_denied_does_not_delete_the_controller_znode()
    {
        var electing = Active with { Phase = ControllerPhase.Electing, Writes = [new BecomeController(4, 3)] };

        var step = Core.Take(electing, new Denied(IsWrite: true, "NoAuth"));

        Assert.IsType<StartOver>(Assert.Single(step.Effects));
    }

    [Fact]
    public void A_controller_stays_active_if_ZooKeeper_denies_the_deletion_of_notifications()
    {
        var deleting = Active with { Writes = [new RemoveNotifications(MetadataKey.IsrChanges)] };

        var step = Core.Take(deleting, new Denied(IsWrite: true, "NoAuth"));

        Assert.Equal((ControllerPhase.Active, 0, 0), (step.State.Phase, step.State.Writes.Count, step.Effects.Length));
    }

    [Fact]
    public void A_registered_broker_that_ZooKeeper_denies_a_read_keeps_its_broker_epoch_and_retries()
    {
        var registrar = new Registrar(new(new(1), [], "folder", "cluster", IdWaitMs: 1));
        var registered = RegistrarState.Start("cluster", true) with { Phase = RegistrarPhase.Looking, Epoch = new(5) };

        var step = registrar.Take(registered, new Denied(IsWrite: false, "NoAuth"));

        Assert.Equal((RegistrarPhase.Unconnected, 5), (step.State.Phase, step.State.Epoch.Value));
        Assert.IsType<StartOver>(Assert.Single(step.Effects));
    }
}
