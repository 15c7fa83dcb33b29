using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class DeposedLeaderTests
{
    private static ReplicaState Lonely => Leader(isr: [new(1)], elr: [new(2)]);

    [Fact, Trait("Rule", "REPL-ROLE-5")]
    public void Only_a_leader_that_cannot_commit_or_is_left_alone_looks_for_a_successor()
    {
        Assert.True(Replica.MayBeDeposed(Lonely, fetching: [new(2)]));
        Assert.True(Replica.MayBeDeposed(Leader(), fetching: []));
        Assert.False(Replica.MayBeDeposed(Leader(), fetching: [new(2)]));
        Assert.False(Replica.MayBeDeposed(Follower(), fetching: []));
    }

    [Fact, Trait("Rule", "REPL-ROLE-5")]
    public void A_leader_stops_only_for_another_one_of_a_later_epoch_and_keeps_its_log()
    {
        var epoch = Lonely.EnteredEpoch.Value;
        Assert.Null(Given.Rules.CommandAfter(Lonely, State(leader: 1, epoch + 1, All)));
        Assert.Null(Given.Rules.CommandAfter(Lonely, State(leader: 2, epoch - 1, All)));

        var stopped = Lonely.After(Given.Rules.CommandAfter(Lonely, State(leader: 2, epoch + 1, All))!);
        Assert.Null(stopped.Lead);
        Assert.Equal(Lonely.Log, stopped.Log);
    }
}
