using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Controllers;

public class KafkaOrderRulesTests
{
    private static readonly BrokerId One = new(1), Two = new(2), Three = new(3);
    private static readonly PartitionId A = new("a", 0), B = new("b", 0), C = new("c", 0);
    private static readonly BrokerEpoch Mine = new(7);
    private static readonly Replica Replica = new(One, lagTimeMaxMs: 1000);
    private static readonly KafkaOrderRules Rules = new(One, Replica);

    [Fact, Trait("Rule", "CTRL-MIX-14")]
    public void A_broker_reads_the_ELR_only_of_partitions_that_it_leads_with_a_shrunk_ISR()
    {
        var command =
            new KafkaCommandArrived([Order(A, One, [One]), Order(B, Two, [Two]), Order(C, One, [One, Two, Three])]);

        Assert.Equal(A, Assert.Single(Take<ReadCommandStates>(command).Orders).Partition);
    }

    [Theory, Trait("Rule", "CTRL-MIX-14"), InlineData(5, "[3]"), InlineData(6, "[]")]
    public void A_leader_adopts_the_ELR_in_ZooKeeper_minus_the_ISR_only_if_the_leader_epoch_matches(
        int epoch, string elr)
    {
        var order = Order(A, One, [One, Two]);
        var stored = order.State with { LeaderEpoch = new(epoch), Isr = [One], Elr = [Two, Three] };

        Assert.Equal(elr, $"{Assert.Single(Take<AddElrs>(new CommandStatesRead([(order, stored)])).Elrs).Elr}");
    }

    [Fact, Trait("Rule", "CTRL-MIX-15")]
    public void A_broker_reports_a_lost_log_until_the_replica_has_recovered_and_left_the_ELR()
    {
        var own = Own(new([]) { Lost = new([A, B, C]) });
        var recovered = Replica.Recover(ReplicaLog.Empty, new(1), cleanly: true);

        var read = Take<ReadStoredElrs>(new OwnReplicasRead(own, [(A, null), (B, recovered), (C, recovered)]));
        var written = Take<RewriteOwnRegistration>(new StoredElrsRead(read, [[One], [Two]]));

        Assert.Equal([A, B], written.Registration.Lost.Partitions.ToArray());
        Assert.Equal(own.Version, written.Version);
    }

    [Fact, Trait("Rule", "CTRL-MIX-15")]
    public void Once_its_registration_lists_no_lost_records_a_broker_rereads_that_znode_only_in_a_new_broker_epoch()
    {
        var clean = Rules.Take(KafkaOrderState.Initial, new OwnRegistrationRead(Own(new([])), Mine)).State;

        Assert.Empty(Rules.Take(clean, new KafkaRequestApplied(Mine)).Effects);
        Assert.IsType<ReadOwnRegistration>(Assert.Single(Rules.Take(clean, new KafkaRequestApplied(new(8))).Effects));
    }

    [Fact, Trait("Rule", "CTRL-MIX-15")]
    public void A_broker_handles_the_data_loss_flag_in_its_znode_only_once_it_knows_its_broker_epoch()
    {
        var step = Rules.Take(KafkaOrderState.Initial, new OwnRegistrationRead(Own(new([], TailKept: false)), new(6)));

        Assert.Empty(step.Effects);
        Assert.NotEmpty(Rules.Take(step.State, new KafkaRequestApplied(Mine)).Effects);
    }

    private static T Take<T>(KafkaOrderInput input) =>
        Assert.IsType<T>(Assert.Single(Rules.Take(KafkaOrderState.Initial, input).Effects));

    private static RegisteredBroker Own(BrokerRegistration registration) => new(One, Mine, 3, registration);

    private static PartitionOrder Order(PartitionId id, BrokerId leader, BrokerSet isr) =>
        new(id, new(leader, new(5), isr, [], 1, 0), [One, Two, Three], IsNew: false);
}
