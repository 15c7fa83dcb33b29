using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Systematic.Replication.Controllers.Operator;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Broker 2 leads t-0, and changes its ISR with AlterPartition, as an Apache Kafka broker does.</summary>
public class ControllerErrandTests
{
    private readonly SmallCluster _cluster = WithTopic(2, 3);

    [Fact, Trait("Rule", "CTRL-MIX-1")]
    public void A_retried_AlterPartition_is_stored_once_and_succeeds_each_time()
    {
        var asked = Proposal(2);

        CallId[] calls = [Send(asked), Send(asked)];

        Assert.All([.. calls.Select(Outcome), Outcome(Send(asked))],
            outcome => Assert.Equal("leader 2 epoch 0 isr [2] controller 1 v1", $"{outcome}"));
        _cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-MIX-1")]
    public void An_AlterPartition_that_puts_all_target_replicas_in_the_ISR_completes_a_reassignment()
    {
        _cluster.Move(4);

        Assert.Equal(ErrorCode.None, Outcome(Send(Proposal(2, 3, 4))).Error);

        Assert.Equal("0:[4]", _cluster.Placement());
    }

    [Fact, Trait("Rule", "CTRL-MIX-2")]
    public void Each_invalid_AlterPartition_gets_its_error_code_and_changes_nothing()
    {
        _cluster.Lose(3);
        var (before, right) = (_cluster.StateOf("t"), Proposal(2, 3));
        Assert.Equal(ErrorCode.IneligibleReplica, Outcome(Send(right)).Error);
        _cluster.Start(new(3));
        _cluster.Run();

        (IsrProposal Asked, ErrorCode Error)[] cases =
        [
            (right with { Partition = new("t", 1) }, ErrorCode.UnknownTopicOrPartition),
            (right with { TopicId = new(1, 1) }, ErrorCode.UnknownTopicId),
            (right with { LeaderEpoch = new(2) }, ErrorCode.NotController),
            (right with { Version = 2 }, ErrorCode.NotController),
            (right with { LeaderEpoch = new(0) }, ErrorCode.FencedLeaderEpoch),
            (right with { Version = 0 }, ErrorCode.InvalidUpdateVersion),
            (right with { IsRecovering = true }, ErrorCode.InvalidRequest),
            (Proposal(3), ErrorCode.InvalidRequest),
            (Proposal(2, 4), ErrorCode.IneligibleReplica),
            (right with { Members = right.Members.SetItem(1, new(new(3), new(1))) }, ErrorCode.IneligibleReplica),
        ];

        Assert.All(cases, one => Assert.Equal(one.Error, Outcome(Send(one.Asked)).Error));
        Assert.Equal(ErrorCode.InvalidRequest, Outcome(Send(right, sender: 3)).Error);
        Assert.Equal(before, _cluster.StateOf("t"));
        Assert.Equal(ErrorCode.None, Outcome(Send(right)).Error);
    }

    private IsrProposal Proposal(params int[] isr)
    {
        var state = _cluster.StateOf("t")!;
        return new(T0, state.LeaderEpoch, state.Version, [.. Ids(isr).Select(id => new IsrMember(id, new(-1)))]);
    }

    private CallId Send(IsrProposal asked, int sender = 2) => _cluster.Call(call =>
        new AlterIsrs(call, new(sender), _cluster.Nodes[new BrokerId(sender)].Registration.Epoch, [asked]));

    private IsrOutcome Outcome(CallId call)
    {
        _cluster.Run();
        return Assert.Single(Assert.IsType<AnswerIsrs>(_cluster.Answers[call]).Outcomes);
    }
}
