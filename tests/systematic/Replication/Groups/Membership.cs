using CsCheck;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests the protocol code that a consumer uses as a member of its group.</summary>
public class MembershipTests
{
    private static readonly ConsumerGroupSettings Eager =
        new(["t"], [Assignor.Range], SessionTimeoutMs: 10_000, HeartbeatMs: 3_000, MaxPollMs: 60_000);
    private static readonly ConsumerGroupSettings Cooperative = Eager with { Assignors = [Assignor.CooperativeSticky] };

    /// <summary>Simulates a consumer. A test passes inputs to the consumer, and checks the effects of each
    /// input.</summary>
    private sealed class Consumer(ConsumerGroupSettings settings)
    {
        private readonly GroupConsumer _rules = new(settings);
        public ConsumerState State { get; private set; } = ConsumerState.Start;
        public ImmutableArray<ConsumerEffect> Effects { get; private set; } = [];
        public string? Ignored { get; private set; }

        public Consumer Take(ConsumerInput input)
        {
            var step = _rules.Take(State, input);
            (State, Effects, Ignored) = (step.State, step.Effects, step.Ignored);
            return this;
        }

        public Consumer Joined(long now, int generation = 1, string member = "a", string leader = "a") =>
            Take(new JoinAnswered(State.Request,
                new(GroupError.None, generation, settings.Assignors[0], leader, member,
                    leader == member
                        ? [new("a", null, ConsumerProtocol.Write(new Subscription(["t"], State.Owned)))]
                        : []),
                ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal).Add("t", 2), now));

        public Consumer Synced(long now, params int[] partitions) =>
            Take(new SyncAnswered(State.Request, new(GroupError.None, ConsumerProtocol.Write(Set(partitions))), now));

        /// <summary>Takes the consumer through all the steps of joining its group, and assigns the given partitions to
        /// the consumer.</summary>
        public Consumer Stable(long now, params int[] partitions) =>
            Take(new Polled(now)).Take(new CoordinatorFound(now)).Joined(now).Synced(now, partitions);
    }

    [Fact]
    public void A_consumer_explains_both_possible_causes_of_INCONSISTENT_GROUP_PROTOCOL()
    {
        var c = new Consumer(Eager).Take(new Polled(1)).Take(new CoordinatorFound(2));
        c.Take(new JoinAnswered(c.State.Request, JoinAnswer.Refused(GroupError.InconsistentProtocol, ""),
            ImmutableSortedDictionary<string, int>.Empty, 3));
        var why = Assert.IsType<Fail>(Assert.Single(c.Effects)).Why;
        Assert.Contains("partition.assignment.strategy=range", why, StringComparison.Ordinal);
        Assert.Contains("aren't consumers", why, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-1"), Trait("Rule", "GROUP-MEMBER-6")]
    public void A_member_joins_when_its_application_polls()
    {
        var c = new Consumer(Eager).Take(new Ticked(1));
        Assert.Empty(c.Effects);
        Assert.IsType<FindCoordinator>(Assert.Single(c.Take(new Polled(2)).Effects));
        Assert.Equal("", Assert.IsType<SendJoin>(Assert.Single(c.Take(new CoordinatorFound(3)).Effects)).Member);
        c.Take(new JoinAnswered(c.State.Request, JoinAnswer.Refused(GroupError.MemberIdRequired, "a"),
            ImmutableSortedDictionary<string, int>.Empty, 4));
        Assert.Equal("a", Assert.IsType<SendJoin>(Assert.Single(c.Effects)).Member);
        var sync = Assert.IsType<SendSync>(Assert.Single(c.Joined(5).Effects));
        Assert.Equal(Set(0, 1), ConsumerProtocol.ReadAssignment(sync.Assignments["a"]));
        Assert.Equal(Set(0, 1), Assert.IsType<Assign>(Assert.Single(c.Synced(6, 0, 1).Effects)).Partitions);

        c.Take(new HeartbeatAnswered(1, GroupError.RebalanceInProgress, 7));
        Assert.Empty(c.Effects);
        Assert.Equal(Set(0, 1), Assert.IsType<Revoke>(Assert.Single(c.Take(new Polled(8)).Effects)).Partitions);
        Assert.IsType<SendJoin>(Assert.Single(c.Take(new Released(9)).Effects));
        Assert.Empty(c.State.Owned);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-2")]
    public void Heartbeats_continue_while_records_are_processed()
    {
        var c = new Consumer(Eager).Stable(0, 0, 1);
        var heartbeats = 0;
        for (var now = 100L; now <= 59_000; now += 100)
        {
            if (c.Take(new Ticked(now)).Effects is not [SendHeartbeat beat]) continue;
            heartbeats++;
            c.Take(new HeartbeatAnswered(beat.Generation, GroupError.None, now));
        }
        Assert.Equal(19, heartbeats);
        Assert.Equal(ConsumerPhase.Stable, c.State.Phase);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-3")]
    public void A_member_leaves_and_says_why_if_its_application_does_not_poll()
    {
        var c = new Consumer(Eager).Stable(0, 0, 1);
        c.Take(new HeartbeatAnswered(1, GroupError.None, 59_900));
        Assert.Empty(c.Take(new Ticked(60_000)).Effects.OfType<SendLeave>());
        c.Take(new Ticked(60_001));
        Assert.Equal([typeof(Lose), typeof(NotifyUser), typeof(SendLeave)], c.Effects.Select(e => e.GetType()));
        Assert.Contains("max.poll.interval.ms (60000 ms) is exceeded", ((NotifyUser)c.Effects[1]).Text,
            StringComparison.Ordinal);
        Assert.Empty(c.State.Owned);
        Assert.Equal("", Assert.IsType<SendJoin>(Assert.Single(c.Take(new Polled(70_000)).Effects)).Member);

        var stays = new Consumer(Eager with { Instance = "i" }).Stable(0, 0)
            .Take(new HeartbeatAnswered(1, GroupError.None, 59_900)).Take(new Ticked(60_001));
        Assert.Empty(stays.Effects.OfType<SendLeave>());
        Assert.Equal("a", stays.State.Member);
    }

    [Theory, Trait("Rule", "GROUP-MEMBER-3")]
    [InlineData(ConsumerPhase.Joining), InlineData(ConsumerPhase.Syncing), InlineData(ConsumerPhase.Outside)]
    public void A_cooperative_member_leaves_if_its_application_stops_polling_during_a_rebalance(ConsumerPhase phase)
    {
        var c = new Consumer(Cooperative).Stable(0, 0, 1)
            .Take(new HeartbeatAnswered(1, GroupError.RebalanceInProgress, 0)).Take(new Polled(0));
        if (phase != ConsumerPhase.Joining) c.Joined(59_000, generation: 2);
        if (phase == ConsumerPhase.Outside)
            c.Take(new SyncAnswered(c.State.Request, new(GroupError.RebalanceInProgress, default), 59_000));
        Assert.Equal(phase, c.State.Phase);

        Assert.Empty(c.Take(new Ticked(60_000)).Effects);
        c.Take(new Ticked(60_001));

        Assert.Equal([typeof(Lose), typeof(NotifyUser), typeof(SendLeave)], c.Effects.Select(e => e.GetType()));
        Assert.Empty(c.Synced(60_002, 0, 1).State.Owned);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-4")]
    public void A_removed_member_gives_up_all_its_partitions()
    {
        var c = new Consumer(Eager).Stable(0, 0, 1).Take(new HeartbeatAnswered(1, GroupError.UnknownMemberId, 5));
        Assert.Equal(Set(0, 1), Assert.IsType<Lose>(c.Effects[0]).Partitions);
        Assert.Equal((ConsumerPhase.Outside, ""), (c.State.Phase, c.State.Member));
        var outdated = new Consumer(Eager).Stable(0, 0).Take(new HeartbeatAnswered(1, GroupError.IllegalGeneration, 5));
        Assert.Equal("a", outdated.State.Member);
        Assert.Empty(
            new Consumer(Eager).Stable(0, 0).Take(new HeartbeatAnswered(0, GroupError.UnknownMemberId, 5)).Effects);
        Assert.IsType<FindCoordinator>(Assert.Single(
            new Consumer(Eager).Stable(0, 0).Take(new HeartbeatAnswered(1, GroupError.NotCoordinator, 5)).Effects));
        var fenced = new Consumer(Eager with { Instance = "i" }).Stable(0, 0)
            .Take(new HeartbeatAnswered(1, GroupError.FencedInstanceId, 5));
        Assert.Equal(GroupError.FencedInstanceId, Assert.IsType<Fail>(fenced.Effects[^1]).Error);
        Assert.NotNull(fenced.Take(new Polled(6)).Ignored);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-5")]
    public void A_member_gives_up_its_partitions_after_a_session_timeout_without_a_response()
    {
        var c = new Consumer(Eager).Stable(0, 0, 1).Take(new Ticked(9_999));
        Assert.IsType<SendHeartbeat>(Assert.Single(c.Effects));
        Assert.Equal(Set(0, 1), Assert.IsType<Lose>(c.Take(new Ticked(10_000)).Effects[0]).Partitions);
        Assert.IsType<FindCoordinator>(Assert.Single(c.Take(new Polled(10_001)).Effects));
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-7")]
    public void A_partition_that_moves_is_given_up_before_it_gets_a_new_owner()
    {
        var c = new Consumer(Cooperative).Stable(0, 0, 1)
            .Take(new HeartbeatAnswered(1, GroupError.RebalanceInProgress, 5));
        var join = Assert.IsType<SendJoin>(Assert.Single(c.Take(new Polled(6)).Effects));
        Assert.Equal(Set(0, 1), ConsumerProtocol.ReadSubscription(join.Protocols[0].Metadata)!.Owned);
        c.Joined(7, generation: 2).Synced(8, 0);
        Assert.Equal(Set(1), Assert.IsType<Revoke>(c.Effects[0]).Partitions);
        Assert.Empty(Assert.IsType<Assign>(c.Effects[1]).Partitions);
        var rejoin = Assert.IsType<SendJoin>(Assert.Single(c.Take(new Released(9)).Effects));
        Assert.Equal(Set(0), ConsumerProtocol.ReadSubscription(rejoin.Protocols[0].Metadata)!.Owned);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-8")]
    public void A_member_that_loses_its_coordinator_looks_for_it_and_joins_again()
    {
        var c = new Consumer(Eager).Take(new Polled(1)).Take(new CoordinatorFound(1));
        var asked = c.State.Request;
        c.Take(new CoordinatorLost(2)).Take(new Polled(3));
        Assert.IsType<FindCoordinator>(Assert.Single(c.Effects));
        Assert.IsType<SendJoin>(Assert.Single(c.Take(new CoordinatorFound(4)).Effects));
        c.Take(new JoinAnswered(asked, JoinAnswer.Refused(GroupError.UnknownMemberId, ""),
            ImmutableSortedDictionary<string, int>.Empty, 5));
        Assert.NotNull(c.Ignored);

        var stable = new Consumer(Eager).Stable(0, 0);
        Assert.IsType<FindCoordinator>(Assert.Single(stable.Take(new CoordinatorLost(5)).Effects));
        Assert.Empty(stable.Take(new Ticked(4_000)).Effects);
        Assert.IsType<SendHeartbeat>(
            Assert.Single(stable.Take(new CoordinatorFound(4_001)).Take(new Ticked(4_002)).Effects));
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-9")]
    public void A_closing_consumer_sends_LeaveGroup_unless_it_is_a_static_member()
    {
        var closed = new Consumer(Eager).Stable(0, 0).Take(new Closing(5));
        Assert.Equal("a", Assert.IsType<SendLeave>(Assert.Single(closed.Effects)).Member);
        Assert.Empty(new Consumer(Eager with { Instance = "i" }).Stable(0, 0).Take(new Closing(5)).Effects);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-6")]
    public void Every_assignor_gives_each_partition_to_one_member()
    {
        var groups = Gen.Select(Gen.Int[1, 6], Gen.Int[0, 12], Gen.Int[0, 5], Gen.Int[0, 1_000_000]);
        groups.Sample((members, one, two, seed) =>
        {
            var random = new Random(seed);
            var partitions = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal)
                .Add("t", one).Add("u", two);
            var all = partitions
                .SelectMany(t => Enumerable.Range(0, t.Value).Select(p => new TopicPartition(t.Key, p))).ToList();
            var reads = Enumerable.Range(0, members)
                .Select(m => random.Next(3) == 0 ? ImmutableArray.Create("t") : ["t", "u"]).ToList();
            var owned = all.GroupBy(_ => random.Next(members + 1))
                .ToDictionary(o => o.Key, o => o.ToImmutableSortedSet());
            var group = Enumerable.Range(0, members).ToImmutableSortedDictionary(
                m => $"m{m}", m => new Subscription(reads[m], owned.GetValueOrDefault(m, [])), StringComparer.Ordinal);
            foreach (var name in Assignor.All)
            {
                var shares = FinalAssignment(name, group, partitions);
                Assert.Equal(all.Where(p => reads.Exists(r => r.Contains(p.Topic))),
                    shares.Values.SelectMany(s => s).Order());
                foreach (var (id, share) in shares) Assert.All(share, p => Assert.Contains(p.Topic, group[id].Topics));
                if (reads.TrueForAll(r => r.Length == 2) && name != Assignor.Range)
                    Assert.InRange(shares.Values.Max(s => s.Count) - shares.Values.Min(s => s.Count), 0, 1);
            }
        }, iter: 2_000);
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-6")]
    public void A_member_does_not_keep_partitions_that_do_not_exist()
    {
        var members = Group.ByName<Subscription>().Add("a", new(["t"], Set(-1, 0, 1)));
        var shares = Assignor.Assign(Assignor.CooperativeSticky, members, Group.ByName<int>().Add("t", 1));
        Assert.Equal(Set(0), shares["a"]);
    }

    /// <summary>Assigns partitions to a group's members, and returns the final result. The cooperative assignor needs
    /// more than one rebalance to move a partition, because the old owner must first give it up. For this assignor, the
    /// method repeats the rebalance until no member loses a partition.</summary>
    private static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> FinalAssignment(string name,
        ImmutableSortedDictionary<string, Subscription> group, ImmutableSortedDictionary<string, int> partitions)
    {
        for (var generation = 0; ; generation++)
        {
            Assert.True(generation < 3, $"{name} still moves partitions after three generations");
            var shares = Assignor.Assign(name, group, partitions);
            if (name != Assignor.CooperativeSticky) return shares;
            foreach (var (id, share) in shares)
                foreach (var partition in share)
                    Assert.DoesNotContain(group, other => other.Key != id
                        && other.Value.Owned.Contains(partition)
                        && other.Value.Topics.Contains(partition.Topic));
            if (shares.All(s => group[s.Key].Owned.Except(s.Value).IsEmpty)) return shares;
            group = group.ToImmutableSortedDictionary(m => m.Key, m => m.Value with { Owned = shares[m.Key] },
                StringComparer.Ordinal);
        }
    }

    [Theory]
    [InlineData("0001 00000001 0001 74 ffffffff 00000001 0001 74 00000002 00000000 00000001", "t: t-0 t-1")]
    [InlineData("0000 00000001 0001 74 00000002 abcd", "t: ")]
    [InlineData("0000 7fffffff 0001 74 ffffffff", null)]
    [InlineData("0001 00000001 0001 74 ffffffff", null)]
    [InlineData("00", null)]
    public void Subscriptions_encoded_by_other_Kafka_client_libraries_can_be_decoded(string hex, string? subscription)
    {
        var read = ConsumerProtocol.ReadSubscription(
            new([.. Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal))]));
        Assert.Equal(subscription,
            read is null ? null : $"{string.Join(',', read.Topics)}: {string.Join(' ', read.Owned)}");
    }

    private static ImmutableSortedSet<TopicPartition> Set(params int[] partitions) =>
        [.. partitions.Select(p => new TopicPartition("t", p))];
}
