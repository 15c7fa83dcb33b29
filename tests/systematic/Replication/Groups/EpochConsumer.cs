using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Systematic.Replication.Groups;

public class EpochConsumerTests
{
    private const int IntervalMs = 100, MaxPollMs = 10_000;

    private static readonly ConsumerGroupSettings Settings = new(["t"], [Assignor.Range], MaxPollMs: MaxPollMs);

    private EpochConsumer _rules = new(Settings);
    private EpochConsumerState _state = EpochConsumerState.Start;
    private long _nowMs;

    [Fact, Trait("Rule", "GROUP-MEMBER-10")]
    public void A_member_joins_after_a_poll_and_sends_one_heartbeat_at_a_time_in_each_interval()
    {
        Assert.Empty(Tick());
        Join();
        Assert.Empty(Tick(IntervalMs - 1));
        AssertHeartbeat(Tick(1), epoch: 1, 0, 1);
        Assert.Empty(Tick(IntervalMs));
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-10")]
    public void A_member_whose_application_stops_polling_leaves_and_ignores_a_late_response()
    {
        Join();
        Tick(MaxPollMs);
        Assert.True(Tick(1) is [Lose { Partitions.Count: 2 }, NotifyUser, SendEpochLeave { Epoch: -1 }]);
        Assert.Empty(Answer(epoch: 1, 0, 1));
        Take(new Polled(_nowMs));
        AssertHeartbeat(Tick(), epoch: 0);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-11")]
    public void Heartbeats_list_a_partition_until_it_is_revoked_and_new_partitions_wait_for_the_revocation()
    {
        Join();
        Tick(IntervalMs);
        Assert.True(Answer(epoch: 1, 0, 2) is [Revoke { Partitions: [{ Partition: 1 }] }]);
        AssertHeartbeat(Tick(IntervalMs), epoch: 1, 0, 1);

        Take(new Released(_nowMs));
        Answer(epoch: 1, 0);

        AssertHeartbeat(Tick(), epoch: 1, 0);
        Assert.True(Answer(epoch: 2, 0, 2) is [Assign { Partitions: [{ Partition: 2 }] }]);
    }

    [Theory, Trait("Rule", "GROUP-MEMBER-12")]
    [InlineData(GroupError.FencedMemberEpoch), InlineData(GroupError.UnknownMemberId)]
    [InlineData(GroupError.GroupIdNotFound)]
    public void A_fenced_member_drops_its_partitions_and_joins_again_but_stops_if_that_is_refused(GroupError error)
    {
        Join();
        Tick(IntervalMs);
        Assert.True(Refuse(error) is [Lose { Partitions.Count: 2 }, NotifyUser]);
        Take(new Polled(_nowMs));
        AssertHeartbeat(Tick(), epoch: 0);
        Assert.True(Refuse(error) is [Fail]);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-10")]
    public void A_fenced_member_finishes_its_revocation_before_it_rejoins()
    {
        Join();
        Tick(IntervalMs);
        Answer(epoch: 1, 0);
        Tick(IntervalMs);
        Refuse(GroupError.UnknownMemberId);

        Take(new Polled(_nowMs));
        Assert.Empty(Tick());
        Take(new Released(_nowMs));
        Take(new Polled(_nowMs));
        AssertHeartbeat(Tick(), epoch: 0);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-12")]
    public void A_member_keeps_its_partitions_while_the_coordinator_changes()
    {
        Join();
        Tick(IntervalMs);
        Refuse(GroupError.NotCoordinator);
        Assert.True(Tick() is [FindCoordinator]);
        Take(new CoordinatorLost(_nowMs));
        Assert.Empty(Tick());
        Take(new CoordinatorFound(_nowMs));
        Tick();
        Refuse(GroupError.LoadInProgress);
        AssertHeartbeat(Tick(), epoch: 1, 0, 1);
    }

    [Theory, InlineData(null, -1), InlineData("static", -2), Trait("Rule", "GROUP-MEMBER-13")]
    public void A_member_leaves_with_epoch_minus_1_or_with_minus_2_if_it_is_static(string? instance, int epoch)
    {
        _rules = new(Settings with { Instance = instance });
        Join();
        Assert.Equal(new SendEpochLeave(epoch), Assert.Single(Take(new Closing(_nowMs))));
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-14")]
    public void A_member_drops_its_partitions_before_it_falls_back_to_the_classic_protocol()
    {
        Join();
        Assert.True(Take(new EpochsUnsupported(_nowMs)) is [Lose, NotifyUser, FallBack]);
    }

    /// <summary>The member gets the partitions 0 and 1 in epoch 1.</summary>
    private void Join()
    {
        Take(new Polled(_nowMs));
        Assert.True(Tick() is [FindCoordinator]);
        Take(new CoordinatorFound(_nowMs));
        AssertHeartbeat(Tick(), epoch: 0);
        Assert.True(Answer(epoch: 1, 0, 1) is [Assign { Partitions.Count: 2 }]);
    }

    private ImmutableArray<ConsumerEffect> Tick(int afterMs = 0) => Take(new Ticked(_nowMs += afterMs));

    private ImmutableArray<ConsumerEffect> Answer(int epoch, params int[] partitions) =>
        Take(new EpochAnswered(_state.Request, GroupError.None, null, epoch, IntervalMs,
            partitions.ToImmutableSortedDictionary(p => new TopicIdPartition(new(1, 1), p), _ => "t"), _nowMs));

    private ImmutableArray<ConsumerEffect> Refuse(GroupError error) =>
        Take(new EpochAnswered(_state.Request, error, null, 0, 0, null, _nowMs));

    private ImmutableArray<ConsumerEffect> Take(ConsumerInput input)
    {
        (_state, var effects, _) = _rules.Take(_state, input);
        return effects;
    }

    private static void AssertHeartbeat(ImmutableArray<ConsumerEffect> effects, int epoch, params int[] owned)
    {
        var sent = Assert.IsType<SendEpochHeartbeat>(Assert.Single(effects));
        Assert.Equal(epoch, sent.Epoch);
        Assert.Equal(owned, sent.Owned.Select(p => p.Partition));
    }
}
