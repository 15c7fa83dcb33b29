using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests how a coordinator deletes the offsets of deleted topics, and offsets that an administrator
/// names.</summary>
public class CoordinatorForgettingTests
{
    private const long Token = 1000;

    private static readonly TopicPartition T0 = SmallGroup.T0, U0 = new("u", 0);
    private static readonly TopicsDeleted Deletion = new(["t"]);

    [Fact, Trait("Rule", "GROUP-TOPIC-1")]
    public void The_offsets_of_a_deleted_topic_are_removed_at_once_and_stay_removed_after_a_failover()
    {
        var g = WithOffsets(null);
        g.Take(Deletion);
        Assert.Equal([U0], g.Group.Offsets.Keys);
        g.Commit();
        g.Lead(2);
        Assert.Equal([U0], g.Group.Offsets.Keys);
    }

    [Fact, Trait("Rule", "GROUP-TOPIC-1")]
    public void A_topic_deletion_drops_an_offset_commit_in_flight_but_not_one_for_the_recreated_topic()
    {
        var g = SmallGroup.Active();
        var old = g.Commit("", -1, 5);
        g.Take(Deletion);
        g.Commit("", -1, 1);
        g.CommitNext();
        Assert.Equal((GroupError.None, null), (g.Error(old), g.Fetch()));

        g.Commit();
        Assert.Equal(1, g.Fetch()?.Offset);
        g.Lead(2);
        Assert.Equal(1, g.Fetch()?.Offset);
    }

    [Fact, Trait("Rule", "GROUP-TOPIC-1")]
    public void A_group_that_becomes_empty_while_its_last_topic_is_deleted_is_removed_from_the_log()
    {
        var g = SmallGroup.Stable("a");
        g.Commit("a", g.Group.Generation, 5);
        g.Leave(("a", null));
        g.Take(Deletion);
        g.Commit();
        g.Take(new ExpiryDue(g.Now));
        g.Commit();
        g.Lead(2);
        Assert.Empty(g.State.Groups);
    }

    [Fact, Trait("Rule", "GROUP-TOPIC-1")]
    public void A_topic_deleted_while_the_coordinator_loads_its_log_loses_its_offsets_after_loading()
    {
        var g = WithOffsets(null);
        g.Take(new Elected(2));
        g.Take(Deletion);
        g.Take(new RecordsRead(2, [.. g.Log]));
        g.Take(new LogRead(2, g.Now));
        Assert.Equal([U0], g.Group.Offsets.Keys);
        g.Commit();
        Assert.Equal(new OffsetRecord(SmallGroup.Name, T0, null), g.Log[^1]);
    }

    [Theory, Trait("Rule", "GROUP-TOPIC-1")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_group_whose_topics_are_deleted_goes_with_the_next_expiry_unless_it_has_members(bool hasMembers)
    {
        var g = hasMembers ? SmallGroup.Stable("a") : SmallGroup.Active();
        g.Commit(hasMembers ? "a" : "", hasMembers ? 1 : -1, 5);
        g.Commit();
        g.Take(Deletion);
        g.Commit();
        Assert.True(g.State.Groups.ContainsKey(SmallGroup.Name));
        g.Take(new ExpiryDue(0));
        g.Commit();
        Assert.Equal(hasMembers, g.State.Groups.ContainsKey(SmallGroup.Name));
        g.Lead(2);
        Assert.Equal((hasMembers, null), (g.State.Groups.ContainsKey(SmallGroup.Name), g.Fetch()));
    }

    [Theory, Trait("Rule", "GROUP-TOPIC-2")]
    [InlineData(1, 11, false)]
    [InlineData(1, 10, true)]
    [InlineData(1, 9, true)]        // a lookup that was overtaken
    [InlineData(2, 11, true)]       // the znodes were copied to another ensemble
    public void An_offset_is_deleted_only_if_the_topic_id_shows_that_its_topic_was_recreated(
        long origin, long created, bool stays)
    {
        var g = WithOffsets(new(1, 10));
        g.Take(new TopicsFound(Group.ByName<TopicId>().Add("t", new(origin, created))));
        Assert.Equal(stays ? [T0, U0] : [U0], g.Group.Offsets.Keys);
    }

    [Fact, Trait("Rule", "GROUP-TOPIC-2")]
    public void An_offset_without_a_topic_id_is_kept_while_a_topic_with_its_name_exists()
    {
        var g = WithOffsets(null);
        g.Take(new TopicsFound(Group.ByName<TopicId>().Add("t", new(1, 11))));
        Assert.Equal([T0, U0], g.Group.Offsets.Keys);
    }

    [Fact, Trait("Rule", "GROUP-DELETE-2")]
    public void Only_offsets_of_topics_that_no_member_reads_are_deleted_on_request()
    {
        var g = WithOffsets(null);
        g.Join("a", metadata: SmallGroup.Text(new Subscription(["u"], [])));
        g.Take(new OffsetDeletionRequested(Token + 1, SmallGroup.Name, [T0, U0], g.Now));
        Assert.True(g.IsWaiting(Token + 1));
        g.Commit();
        Assert.Equal(["u"], Assert.IsType<OffsetDeletionAnswer>(g.Answers[Token + 1]).TopicsInUse.ToArray());
        Assert.Equal([U0], g.Group.Offsets.Keys);
        g.Lead(2);
        Assert.Equal([U0], g.Group.Offsets.Keys);
    }

    [Fact, Trait("Rule", "GROUP-DELETE-2")]
    public void A_request_to_delete_offsets_is_answered_even_if_it_fails()
    {
        var g = WithOffsets(null);
        g.Take(new OffsetDeletionRequested(Token + 1, "another", [T0], g.Now));
        g.Take(new OffsetDeletionRequested(Token + 2, SmallGroup.Name, [T0], g.Now));
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        g.Take(new OffsetDeletionRequested(Token + 3, SmallGroup.Name, [T0], g.Now));
        g.Join("a", type: "connect");
        g.Take(new OffsetDeletionRequested(Token + 4, SmallGroup.Name, [T0], g.Now));
        g.Take(new Resigned(2));
        Assert.Equal(
            [GroupError.GroupIdNotFound, GroupError.NotAvailable, GroupError.NotCoordinator, GroupError.NonEmptyGroup],
            Enumerable.Range(1, 4).Select(n => g.Error(Token + n)));
    }

    [Fact, Trait("Rule", "GROUP-EXPIRE-2")]
    public void The_offsets_of_a_live_group_expire_only_in_a_topic_that_it_has_left()
    {
        var g = WithOffsets(null);
        var expiresMs = g.Now + SmallGroup.NoDelay.OffsetsRetentionMs;
        g.Join("a", metadata: SmallGroup.Text(new Subscription(["u"], [])));
        Assert.Equal([T0, U0], After(expiresMs));
        g.SyncAll();

        Assert.Equal([T0, U0], After(expiresMs - 1));
        Assert.Equal([U0], After(expiresMs));

        IEnumerable<TopicPartition> After(long nowMs)
        {
            g.Take(new ExpiryDue(nowMs));
            g.Commit();
            return g.Group.Offsets.Keys;
        }
    }

    private static SmallGroup WithOffsets(TopicId? id)
    {
        var g = SmallGroup.Active();
        var offsets = new[] { T0, U0 }
            .ToImmutableSortedDictionary(p => p, _ => new CommittedOffset(5, -1, "", g.Now) { TopicId = id });
        g.Take(new CommitRequested(Token, SmallGroup.Name, -1, "", null, offsets, g.Now));
        g.Commit();
        return g;
    }
}
