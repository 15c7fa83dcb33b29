using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaFollowerTests
{
    [Fact, Trait("Rule", "REPL-TRUNC-1"), Trait("Rule", "REPL-ROLE-3")]
    public void A_follower_first_asks_where_its_last_epoch_ends()
    {
        var step = Recovered(Log(5, At(1, 0))).Take(new LeaderAndIsrReceived(State(2, 3, All), All, 1000));
        Assert.Equal([new SetAlarm(ReplicaAlarm.Checkpoint), new AskEpochEnd(new(2), new(3), new(1))],
            step.Effects.ToArray());
        Assert.Equal(5, step.State.Log.End);
        Assert.Contains(new Fetch(new(2), new(3), 0),
            Recovered(ReplicaLog.Empty).Take(new LeaderAndIsrReceived(State(2, 3, All), All, 1000)).Effects);
    }

    [Theory, Trait("Rule", "REPL-EPOCH-4")]
    [InlineData(1, 4, 3), InlineData(1, 5, 1), InlineData(2, 4, 2)]
    public void A_follower_stores_its_epoch_only_if_it_may_commit_records_from_before_the_last_one(
        int epochOfLog, long highWatermark, int current)
    {
        var following = Recovered(Log(5, At(epochOfLog, 0)) with { CheckpointedHighWatermark = highWatermark })
            .After(new LeaderAndIsrReceived(State(2, 3, All), All, 1000)).After(End(epochOfLog, epochOfLog, 8));

        Assert.Equal(current, following.Log.CurrentEpoch.Value);
    }

    [Fact, Trait("Rule", "REPL-EPOCH-4")]
    public void A_follower_stores_its_epoch_when_it_copies_committed_records_of_an_earlier_one()
    {
        var following = Recovered(ReplicaLog.Empty).After(new LeaderAndIsrReceived(State(2, 3, All), All, 1000))
            .After(new FetchAnswered(new(3), 0, ReplicaError.None, 5, 0, [new(new(1), 0, 4)]));

        Assert.Equal((5, 3), (following.HighWatermark, following.Log.CurrentEpoch.Value));
    }

    [Fact, Trait("Rule", "REPL-DISK-1")]
    public void A_log_with_missing_records_is_replaced_by_the_leaders_log()
    {
        var back = Rules.Recover(Log(5, At(1, 0)), MinTwo, cleanly: true, isIncomplete: true);
        var waiting = back.After(new LeaderAndIsrReceived(State(-1, 2, [new(2)]), All, 1000));
        Assert.True(waiting.IsIncomplete);          // The replica keeps its log until it can copy the leader's log.
        Assert.Equal(5, waiting.Log.End);
        var asking = waiting.After(new LeaderAndIsrReceived(State(2, 3, [new(2)]), All, 1000));
        Assert.Equal(5, asking.Log.End);            // The leader may be dead.
        var following = asking.Take(End(1, 1, 8));
        Assert.Equal([new TruncateFully(0), new Fetch(new(2), new(3), 0)], following.Effects.ToArray());
        Assert.False(following.State.IsIncomplete);
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "REPL-TRUNC-7")]
    public void A_follower_sets_committed_records_aside_before_it_cuts_them(bool isIncomplete)
    {
        var asking = Rules.Recover(Log(5, At(1, 0)) with { CheckpointedHighWatermark = 3 }, MinTwo, true, isIncomplete)
            .After(new LeaderAndIsrReceived(State(2, 3, [new(2)]), All, 1000));

        Assert.Equal(new SetAside(2), asking.Take(End(1, 1, 2)).Effects[0]);
        Assert.DoesNotContain(asking.Take(End(1, 1, 3)).Effects, effect => effect is SetAside);
    }

    [Fact, Trait("Rule", "REPL-DISK-1")]
    public void A_follower_that_has_lost_its_whole_log_stays_incomplete_until_its_leader_answers()
    {
        var asking = Rules.Recover(ReplicaLog.Empty, MinTwo, cleanly: true, isIncomplete: true)
            .After(new LeaderAndIsrReceived(State(2, 3, [new(2)]), All, 1000));
        Assert.True(asking.IsIncomplete);
        var following = asking.Take(End(-1, -1, -1));
        Assert.Contains(new Fetch(new(2), new(3), 0), following.Effects);
        Assert.False(following.State.IsIncomplete);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public void A_follower_truncates_to_the_earlier_end_of_the_epoch()
    {
        Assert.Equal([new Truncate(3), new Fetch(new(2), new(3), 3)],
            Truncating().Take(End(1, 1, 3)).Effects.ToArray());
        Assert.Equal([new Fetch(new(2), new(3), 5)], Truncating().Take(End(1, 1, 8)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public void A_follower_repeats_OffsetsForLeaderEpoch_until_its_last_epoch_matches_the_leaders()
    {
        // The follower has epochs 0, 1 and 3. The leader has no records of epoch 3, and fewer records of epoch 1.
        var follower = Truncating(log: Log(8, At(0, 0), At(1, 2), At(3, 5)));
        var first = follower.Take(End(3, 2, 7));
        Assert.Equal([new Truncate(5), new AskEpochEnd(new(2), new(3), new(1))], first.Effects.ToArray());
        var second = first.State.Take(End(1, 1, 4));
        Assert.Equal([new Truncate(4), new Fetch(new(2), new(3), 4)], second.Effects.ToArray());
        Assert.Equal(LeaderEpochs.Of(At(0, 0), At(1, 2)), second.State.Log.Epochs);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public void An_epoch_without_records_is_removed_from_the_leader_epoch_cache()
    {
        var deposed = Leader().After(new LeaderAndIsrReceived(State(2, 4, All), All, 2000));
        Assert.Equal(LeaderEpochs.Of(At(1, 0), At(3, 5)), deposed.Log.Epochs);
        var step = deposed.Take(new EpochEndAnswered(new(4), new(3), ReplicaError.None, new(new(1), 9)));
        Assert.Equal([new Truncate(5), new Fetch(new(2), new(4), 5)], step.Effects.ToArray());
        Assert.Equal(LeaderEpochs.Of(At(1, 0)), step.State.Log.Epochs);
    }

    [Fact, Trait("Rule", "REPL-FENCE-3")]
    public void A_follower_ignores_responses_to_earlier_requests()
    {
        Assert.NotNull(
            Truncating().Take(new EpochEndAnswered(new(2), new(1), ReplicaError.None, new(new(1), 0))).Ignored);
        Assert.NotNull(Truncating().Take(End(0, 0, 0)).Ignored);
        Assert.NotNull(Follower().Take(End(1, 1, 0)).Ignored);
        Assert.NotNull(Follower().Take(Fetched(4, 5, new Batch(new(3), 4, 4))).Ignored);
        Assert.NotNull(Follower().Take(Fetched(5, 5, new Batch(new(2), 5, 5)) with { LeaderEpoch = new(2) }).Ignored);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-3")]
    public void A_truncation_also_lowers_the_high_watermark()
    {
        var step = Truncating(log: Log(5, At(1, 0)) with { CheckpointedHighWatermark = 4 }).Take(End(1, 1, 3));
        Assert.Equal([new SetAside(3), new CheckpointHighWatermark(3), new Truncate(3), new Fetch(new(2), new(3), 3)],
            step.Effects.ToArray());
        Assert.Equal((3L, 3L, 3L),
            (step.State.HighWatermark, step.State.Log.CheckpointedHighWatermark, step.State.Log.Flushed));
    }

    [Fact, Trait("Rule", "REPL-TRUNC-4")]
    public void A_follower_behind_the_leaders_log_start_offset_discards_its_log_and_fetches_from_there()
    {
        var away = Follower().Take(new FetchAnswered(new(3), 5, ReplicaError.OffsetOutOfRange, 90, 80, []));
        Assert.Equal([new TruncateFully(80), new Fetch(new(2), new(3), 80)], away.Effects.ToArray());
        Assert.Equal((80L, 80L, 80L), (away.State.Log.Start, away.State.Log.End, away.State.HighWatermark));

        var beyond = Follower().Take(new FetchAnswered(new(3), 5, ReplicaError.OffsetOutOfRange, 3, 0, []));
        Assert.Equal([new AskEpochEnd(new(2), new(3), new(1))], beyond.Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-TRUNC-4")]
    public void A_follower_copies_the_whole_batch_in_which_the_leaders_log_starts()
    {
        var step = EmptyAt(80).Take(Fetched(80, 90, new Batch(new(3), 78, 82)) with { LogStart = 80 });
        Assert.Contains(new AppendFetched(78, 83), step.Effects);
        Assert.Equal((80L, 83L), (step.State.Log.Start, step.State.Log.End));
    }

    [Fact, Trait("Rule", "REPL-TRUNC-4")]
    public void An_empty_follower_log_beyond_the_leaders_end_restarts_at_the_leaders_log_start()
    {
        var step = EmptyAt(80).Take(new FetchAnswered(new(3), 80, ReplicaError.OffsetOutOfRange, 9, 4, []));
        Assert.Equal([new CheckpointHighWatermark(4), new TruncateFully(4), new Fetch(new(2), new(3), 4)],
            step.Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-TRUNC-5")]
    public void A_follower_truncates_to_its_high_watermark_if_the_epochs_end_offset_is_undefined() =>
        Assert.Contains(new Truncate(2),
            Truncating(log: Log(5, At(1, 0)) with { CheckpointedHighWatermark = 2 })
                .Take(new EpochEndAnswered(new(3), new(1), ReplicaError.None, EpochEnd.Undefined)).Effects);

    [Fact, Trait("Rule", "REPL-FETCH-2")]
    public void A_follower_appends_batches_that_continue_its_log()
    {
        var step = Follower().Take(Fetched(5, 6, new Batch(new(1), 5, 6), new Batch(new(3), 7, 7)));
        Assert.Equal([new WriteEpoch(new(3), 7), new AppendFetched(5, 8), new Fetch(new(2), new(3), 8)],
            step.Effects.ToArray());
        Assert.Equal((8L, 6L), (step.State.Log.End, step.State.HighWatermark));
        Assert.Equal(LeaderEpochs.Of(At(1, 0), At(3, 7)), step.State.Log.Epochs);
    }

    [Fact, Trait("Rule", "REPL-FETCH-2")]
    public void A_follower_starts_a_new_leader_epoch_at_the_beginning_of_an_offset_gap_left_by_compaction()
    {
        var step = Follower().Take(Fetched(5, 6, new Batch(new(3), 9, 9)));
        Assert.Equal(new WriteEpoch(new(3), 5), step.Effects[0]);
        Assert.Equal(LeaderEpochs.Of(At(1, 0), At(3, 5)), step.State.Log.Epochs);
    }

    [Fact, Trait("Rule", "REPL-FETCH-2")]
    public void A_follower_refuses_batches_that_do_not_continue_its_log()
    {
        foreach (var odd in new Batch[] { new(new(3), 4, 5), new(new(0), 5, 5), new(new(4), 5, 5), new(new(3), 5, 4) })
        {
            var step = Follower().Take(Fetched(5, 6, odd));
            Assert.Equal([new AskEpochEnd(new(2), new(3), new(1))], step.Effects.ToArray());
            Assert.Equal(5, step.State.Log.End);
        }
    }

    [Fact, Trait("Rule", "REPL-FETCH-3")]
    public void A_follower_retries_a_request_if_the_leader_is_unreachable_or_returns_an_error()
    {
        Assert.Equal([new SetAlarm(ReplicaAlarm.Retry)],
            Truncating().Take(new LeaderUnreachable(new(3))).Effects.ToArray());
        var refusal = new EpochEndAnswered(new(3), new(1), ReplicaError.UnknownLeaderEpoch, EpochEnd.Undefined);
        Assert.Equal([new SetAlarm(ReplicaAlarm.Retry)], Truncating().Take(refusal).Effects.ToArray());
        Assert.Equal([new SetAlarm(ReplicaAlarm.Retry)],
            Follower().Take(new FetchAnswered(new(3), 5, ReplicaError.NotLeader, -1, -1, [])).Effects.ToArray());
        Assert.Equal([new AskEpochEnd(new(2), new(3), new(1))],
            Truncating().Take(new AlarmFired(ReplicaAlarm.Retry, 1)).Effects.ToArray());
        Assert.Equal([new Fetch(new(2), new(3), 5)],
            Follower().Take(new AlarmFired(ReplicaAlarm.Retry, 1)).Effects.ToArray());
        Assert.NotNull(Follower().Take(new LeaderUnreachable(new(2))).Ignored);
    }

    [Fact, Trait("Rule", "REPL-HW-4")]
    public void A_follower_adopts_the_high_watermark_up_to_its_own_log_end()
    {
        Assert.Equal(5, Follower().After(Fetched(5, 9)).HighWatermark);
        Assert.Equal(3, Follower().After(Fetched(5, 3), Fetched(5, 2)).HighWatermark);
        var dropped = Follower().Take(Fetched(5, 4) with { LogStart = 3 });
        Assert.Contains(new MoveLogStart(3), dropped.Effects);
        Assert.Equal(LeaderEpochs.Of(At(1, 3)), dropped.State.Log.Epochs);
    }

    private static ReplicaState EmptyAt(long offset) =>
        Follower().After(new FetchAnswered(new(3), 5, ReplicaError.OffsetOutOfRange, offset, offset, []));

    private static EpochEndAnswered End(int asked, int epoch, long end) =>
        new(new(3), new(asked), ReplicaError.None, new(new(epoch), end));
}
