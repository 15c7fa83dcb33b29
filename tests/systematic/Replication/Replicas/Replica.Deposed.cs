using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class DeposedLeaderTests
{
    private static ReplicaState Lonely => Leader(isr: [new(1)], elr: [new(2)]);

    [Fact, Trait("Rule", "REPL-ROLE-5")]
    public void A_leader_checks_whether_it_was_replaced_only_if_it_cannot_commit_or_nobody_fetches()
    {
        Assert.True(Replica.MayBeDeposed(Lonely, fetching: [new(2)]));
        Assert.True(Replica.MayBeDeposed(Leader(), fetching: []));
        Assert.False(Replica.MayBeDeposed(Leader(), fetching: [new(2)]));
        Assert.False(Replica.MayBeDeposed(Follower(), fetching: []));
    }

    [Fact, Trait("Rule", "REPL-ROLE-5")]
    public void A_leader_that_reads_another_leader_with_a_later_epoch_steps_down_and_keeps_its_log()
    {
        var epoch = Lonely.EnteredEpoch.Value;
        Assert.Null(Given.Rules.CommandAfter(Lonely, State(leader: 1, epoch + 1, All)));
        Assert.Null(Given.Rules.CommandAfter(Lonely, State(leader: 2, epoch - 1, All)));

        var stopped = Lonely.After(Given.Rules.CommandAfter(Lonely, State(leader: 2, epoch + 1, All))!);
        Assert.Null(stopped.Lead);
        Assert.Equal(Lonely.Log, stopped.Log);
    }
}
