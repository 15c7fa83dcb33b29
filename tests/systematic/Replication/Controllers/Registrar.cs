using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class RegistrarTests
{
    private static readonly RegistrarSettings Settings =
        new(new(1), [new("PLAINTEXT", "PLAINTEXT", "localhost", 9092)], "mine", "drawn", 6000);
    private static readonly Registrar Registrar = new(Settings);
    private static readonly MetadataKey Own = MetadataKey.Broker(new(1));
    private static readonly MetadataEntry Cluster = new(MetadataKey.Cluster, new(new ClusterIdZnode("c"), 0, 1, 0));

    private static RegistrarState Looking(string? cluster = "c", bool tailKept = true) =>
        Registrar.Take(RegistrarState.Start(cluster, tailKept), new Connected(7)).State;

    private static MetadataEntry Entry(string directory, long session, long czxid = 20, bool tailKept = true) =>
        new(Own, new(new BrokerRegistration(Settings.Endpoints, tailKept, directory), 0, czxid, session));

    private static string Effects(Step<RegistrarState, Effect> step) => string.Join(" | ", step.Effects);

    [Fact, Trait("Rule", "CTRL-REG-1")]
    public void The_first_broker_creates_the_cluster_id_and_brokers_of_other_clusters_are_refused()
    {
        Assert.Equal("write create /cluster/id cluster drawn",
            Effects(Registrar.Take(Looking(null), new Found([new(MetadataKey.Cluster, null), new(Own, null)]))));
        Assert.StartsWith("join cluster c",
            Effects(Registrar.Take(Looking(null), new Found([Cluster, new(Own, null)]))), StringComparison.Ordinal);
        var refused = Registrar.Take(Looking("other"), new Found([Cluster, new(Own, null)]));
        Assert.Equal(
            (RegistrarPhase.Refused,
                "can't register: The data folder belongs to cluster other, but the ensemble serves cluster c."),
            (refused.State.Phase, Effects(refused)));
    }

    [Theory, InlineData("mine", 7), InlineData("other", 6), Trait("Rule", "CTRL-REG-5")]
    public void A_broker_registers_if_the_znode_with_its_id_disappears_between_two_reads(string directory, long session)
    {
        var readsTwice = Registrar.Take(Looking(), new Changed(Own)).State;
        var afterFirst = Registrar.Take(readsTwice, new Found([Cluster, Entry(directory, session)])).State;
        var afterSecond = Registrar.Take(afterFirst, new Found([Cluster, new(Own, null)])).State;
        Assert.Equal(RegistrarPhase.Registering, afterSecond.Phase);
    }

    [Fact, Trait("Rule", "CTRL-REG-4")]
    public void The_registration_timeout_does_not_stop_a_broker_while_it_rereads_the_znode_with_its_id()
    {
        var waiting = Registrar.Take(Looking(), new Found([Cluster, Entry("other", session: 6)])).State;
        var rereading = Registrar.Take(waiting, new Changed(Own)).State;
        var overdue = Registrar.Take(rereading, new AlarmFired(new RegistrationDue())).State;
        var free = Registrar.Take(overdue, new Found([Cluster, new(Own, null)])).State;
        Assert.Equal(RegistrarPhase.Registering, free.Phase);
    }

    [Fact, Trait("Rule", "CTRL-REG-2"), Trait("Rule", "CTRL-REG-3")]
    public void A_broker_does_not_count_as_registered_by_a_znode_from_its_earlier_session()
    {
        var former = Registrar.Take(Looking(), new Found([Cluster, Entry("mine", session: 6)]));
        Assert.Equal(RegistrarPhase.Clearing, former.State.Phase);
        Assert.Equal(BrokerEpoch.Unknown, former.State.Epoch);
        var own = Registrar.Take(Looking(), new Found([Cluster, Entry("mine", session: 7)]));
        Assert.Equal((RegistrarPhase.Registered, new BrokerEpoch(20)), (own.State.Phase, own.State.Epoch));
    }

    [Fact, Trait("Rule", "CTRL-REG-3"), Trait("Rule", "CTRL-REG-5")]
    public void A_broker_deletes_its_registration_from_an_earlier_session()
    {
        var clearing = Registrar.Take(Looking(), new Found([Cluster, Entry("mine", session: 6)]));
        Assert.Equal("write remove /brokers/ids/1 v0", Effects(clearing));
        var again = Registrar.Take(clearing.State, new Wrote(21));
        var registering = Registrar.Take(again.State, new Found([Cluster, new(Own, null)]));
        Assert.Equal(
            "mark the tail as kept | write create /brokers/ids/1 broker at PLAINTEXT://localhost:9092 ephemeral",
            Effects(registering));
        var registered = Registrar.Take(registering.State, new Wrote(22));
        Assert.StartsWith("registered, broker epoch 22", Effects(registered), StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "CTRL-REG-4")]
    public void A_broker_stops_if_another_broker_keeps_using_its_id()
    {
        var waiting = Registrar.Take(Looking(), new Found([Cluster, Entry("another's", session: 6)]));
        Assert.Equal("alarm in 6000 ms: registration is due", Effects(waiting));
        var refused = Registrar.Take(waiting.State, new AlarmFired(new RegistrationDue()));
        Assert.Equal(
            (RegistrarPhase.Refused,
                "can't register: Another live broker uses broker.id=1. Give each broker its own id."),
            (refused.State.Phase, Effects(refused)));

        var gone = Registrar.Take(waiting.State, new Changed(Own));
        var registering = Registrar.Take(gone.State, new Found([Cluster, new(Own, null)]));
        Assert.Equal(RegistrarPhase.Registering, registering.State.Phase);
        Assert.NotNull(Registrar.Take(registering.State, new AlarmFired(new RegistrationDue())).Ignored);
    }

    [Fact, Trait("Rule", "CTRL-REG-4")]
    public void The_wait_for_a_taken_broker_id_restarts_after_a_reconnection()
    {
        var taken = new Found([Cluster, Entry("another's", session: 6)]);
        var waiting = Registrar.Take(Looking(), taken).State;
        var reconnected = Registrar.Take(Registrar.Take(waiting, new Disconnected()).State, new Connected(7)).State;

        Assert.Equal("alarm in 6000 ms: registration is due", Effects(Registrar.Take(reconnected, taken)));
    }

    [Fact, Trait("Rule", "CTRL-REG-5")]
    public void A_broker_registers_again_when_its_registration_disappears()
    {
        var registered = Registrar.Take(Looking(), new Found([Cluster, Entry("mine", session: 7)])).State;
        var looking = Registrar.Take(registered, new Changed(Own));
        Assert.Equal("watch /brokers/ids/1 | read /cluster/id /brokers/ids/1", Effects(looking));
        var gone = Registrar.Take(looking.State, new Found([Cluster, new(Own, null)]));
        Assert.StartsWith("no longer registered: the registration has disappeared | write create", Effects(gone),
            StringComparison.Ordinal);

        var expired = Registrar.Take(registered, new Expired());
        Assert.Equal("no longer registered: the session expired", Effects(expired));
        Assert.Equal(RegistrarPhase.Looking, Registrar.Take(expired.State, new Connected(8)).State.Phase);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public void A_rebooted_broker_marks_its_logs_intact_only_after_the_controller_clears_its_loss_report()
    {
        var registering = Registrar.Take(Looking(tailKept: false), new Found([Cluster, new(Own, null)]));
        Assert.Equal("write create /brokers/ids/1 broker at PLAINTEXT://localhost:9092, tail lost ephemeral",
            Effects(registering));
        var created = Registrar.Take(registering.State, new Wrote(22));
        var standing = Registrar.Take(created.State, new Found([Cluster, Entry("mine", 7, 22, tailKept: false)]));
        Assert.Empty(standing.Effects);
        var changed = Registrar.Take(standing.State, new Changed(Own));
        var settled = Registrar.Take(changed.State, new Found([Cluster, Entry("mine", 7, 22, tailKept: true)]));
        Assert.Equal("mark the tail as kept", Effects(settled));
        // If the session expires before the controller reacts, the broker still reports that it may have lost records.
        Assert.False(Registrar.Take(standing.State, new Expired()).State.TailKept);
    }
}
