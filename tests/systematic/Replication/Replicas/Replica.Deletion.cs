using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaDeletionTests
{
    private static ReplicaState Deleting() => Leader(highWatermark: 4).After(new DeleteRecordsReceived(9, 3));

    [Fact, Trait("Rule", "REPL-READ-4")]
    public void DeleteRecords_is_answered_once_the_whole_ISR_has_deleted_the_records()
    {
        Assert.Equal([new MoveLogStart(4)],
            Leader(highWatermark: 4).Take(new DeleteRecordsReceived(9, -1)).Effects.ToArray());
        var waiting = Deleting().After(Fetch(2, 5) with { LogStart = 3 }, Fetch(3, 5) with { LogStart = 2 });
        Assert.Equal([new AnswerDelete(9, ReplicaError.None, 3)],
            waiting.Take(Fetch(3, 5) with { LogStart = 3 }).Effects.OfType<AnswerDelete>());
    }

    [Fact, Trait("Rule", "REPL-READ-4")]
    public void The_low_watermark_is_unknown_while_followers_do_not_say_where_their_logs_start() =>
        Assert.Equal(-1, Rules.LowWatermarkOf(Leader().After(Fetch(2, 5), Fetch(3, 5))));

    [Fact, Trait("Rule", "REPL-READ-4")]
    public void A_waiting_DeleteRecords_fails_on_its_timeout_or_when_the_leader_steps_down()
    {
        Assert.Equal([new AnswerDelete(9, ReplicaError.RequestTimedOut, -1)],
            Deleting().After(new LeaderAndIsrReceived(State(1, 4, All), All, 0)).Take(new DeleteExpired(9))
                .Effects.ToArray());
        Assert.Contains(new AnswerDelete(9, ReplicaError.NotLeader, -1),
            Deleting().Take(new LeaderAndIsrReceived(State(2, 4, All), All, 0)).Effects);
    }

    [Theory, Trait("Rule", "REPL-READ-3")]
    [InlineData(5, true, ReplicaError.OffsetOutOfRange), InlineData(-2, true, ReplicaError.OffsetOutOfRange)]
    [InlineData(1, false, ReplicaError.PolicyViolation)]
    public void A_refused_DeleteRecords_deletes_nothing(
        long offset, bool isAllowed, ReplicaError error) => Assert.Equal(
        [new AnswerDelete(9, error, -1)],
        Leader(highWatermark: 4).Take(new DeleteRecordsReceived(9, offset, isAllowed)).Effects.ToArray());

    [Fact, Trait("Rule", "REPL-EPOCH-1")]
    public void A_leader_epoch_without_records_is_removed_from_the_checkpoint_before_the_first_fetch()
    {
        var step = Truncating(log: Log(5, At(1, 0), At(2, 5)))
            .Take(new EpochEndAnswered(new(3), new(1), ReplicaError.None, new(new(1), 9)));
        Assert.Equal([new Truncate(5), new Fetch(new(2), new(3), 5)], step.Effects.ToArray());
        Assert.False(step.State.HasLeftoverEpochs);
    }

    /// <summary>
    /// The derived id is stored with each log. If the formula changed, brokers would mistake their logs for those of a
    /// deleted topic.
    /// </summary>
    [Fact, Trait("Rule", "CTRL-ID-1")]
    public void The_topic_id_derived_from_a_name_czxid_and_ctime_never_changes_between_releases() =>
        Assert.Equal("LM_D0_G9hXGAAAAAAAAABQ", $"{TopicUuid.Derive("orders", czxid: 5, createdMs: 1_700_000_000_000)}");

    [Fact, Trait("Rule", "LOG-ID-1")]
    public void A_topic_id_mismatch_marks_a_log_as_stale_unless_a_derived_id_replaced_Kafkas_random_id()
    {
        TopicUuid kafkas = new(1, 2), first = TopicUuid.Derive("t", 5, 0), second = TopicUuid.Derive("t", 9, 0);
        Assert.True(Rules.IsOfEarlierTopic(first, second, isNew: false));
        Assert.True(Rules.IsOfEarlierTopic(kafkas, second, isNew: true));
        Assert.False(Rules.IsOfEarlierTopic(kafkas, second, isNew: false));
        Assert.False(Rules.IsOfEarlierTopic(first, first, isNew: true));
        Assert.False(Rules.IsOfEarlierTopic(TopicUuid.None, first, isNew: true));
        Assert.False(Rules.IsOfEarlierTopic(first, TopicUuid.None, isNew: true));
    }
}
