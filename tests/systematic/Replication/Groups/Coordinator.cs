using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests how the coordinator of a consumer group reads its log and stores committed offsets.</summary>
public class CoordinatorTests
{
    [Fact, Trait("Rule", "GROUP-LOAD-1")]
    public void A_coordinator_refuses_requests_until_it_has_read_its_log()
    {
        var g = new SmallGroup();
        Assert.Equal(GroupError.NotCoordinator, g.Error(g.Join("a")));
        g.Take(new Elected(3));
        Assert.Equal(GroupError.LoadInProgress, g.Error(g.Join("a")));
        Assert.Equal(GroupError.LoadInProgress, g.Error(g.List()));
        g.Take(new LogRead(3, g.Now));
        Assert.Equal(GroupError.None, g.Error(g.Join("a")));
    }

    [Fact, Trait("Rule", "GROUP-LOAD-2")]
    public void A_coordinator_that_loads_its_log_keeps_only_the_latest_record_of_each_key()
    {
        var g = new SmallGroup();
        g.Store(
        [
            new OffsetRecord("g", SmallGroup.T0, new(1, -1, "", 1)),
            new OffsetRecord("h", SmallGroup.T0, new(1, -1, "", 1)),
            new OffsetRecord("g", SmallGroup.T0, new(2, -1, "", 2)),
            new OffsetRecord("h", SmallGroup.T0, null),
        ]);
        g.Lead(1);
        Assert.Equal(2, g.Fetch()!.Offset);
        Assert.Equal(["g"], g.State.Groups.Keys);
        Assert.NotNull(g.Take(new Elected(1)));
        Assert.NotNull(g.Take(new RecordsRead(0, [new OffsetRecord("g", SmallGroup.T0, null)])));
        Assert.Equal(2, g.Fetch()!.Offset);
    }

    [Fact, Trait("Rule", "GROUP-LOAD-3"), Trait("Rule", "GROUP-LOAD-2")]
    public void A_coordinator_failover_keeps_the_generation_and_restarts_the_session_timeouts()
    {
        var g = SmallGroup.Stable("a", "b");
        var generation = g.Group.Generation;
        g.Take(new Resigned(2));
        g.Now += 100_000;
        g.Lead(3);
        Assert.Equal((GroupPhase.Stable, generation, "a"), (g.Phase, g.Group.Generation, g.Group.Leader));
        Assert.Equal(g.Now + 10_000, g.SessionAlarms["a"]);
        Assert.Equal(SmallGroup.Bytes("b"), Assert.IsType<SyncAnswer>(g.Answers[g.Sync("b")]).Assignment);
        Assert.Equal(GroupError.None, g.Heartbeat("a"));
    }

    [Fact, Trait("Rule", "GROUP-LOAD-4"), Trait("Rule", "GROUP-APPEND-1")]
    public void Waiting_requests_get_NOT_COORDINATOR_when_the_coordinator_resigns()
    {
        var g = SmallGroup.Stable("a", "b");
        var join = g.Join("c");
        var commit = g.Commit("a", g.Group.Generation, 5);
        g.Take(new Resigned(2));
        Assert.Equal((GroupError.NotCoordinator, GroupError.NotCoordinator), (g.Error(join), g.Error(commit)));
        Assert.Empty(g.State.Groups);
        var late = g.InFlight[0];
        g.Lead(3);
        Assert.NotNull(g.Take(new Appended(late.Number, g.Now)));
        Assert.Null(g.Fetch());
        Assert.NotNull(g.Take(new Resigned(2)));
        Assert.Equal(CoordinatorPhase.Active, g.State.Phase);
    }

    [Fact, Trait("Rule", "GROUP-APPEND-1"), Trait("Rule", "GROUP-COMMIT-2")]
    public void An_OffsetCommit_is_answered_only_once_its_record_is_committed_in_the_log()
    {
        var g = SmallGroup.Stable("a");
        var commit = g.Commit("a", g.Group.Generation, 5);
        Assert.True(g.IsWaiting(commit));
        Assert.Null(g.Fetch());
        g.Commit();
        Assert.Equal(GroupError.None, g.Error(commit));
        Assert.Equal(5, g.Fetch()!.Offset);
    }

    [Fact, Trait("Rule", "GROUP-APPEND-2")]
    public void A_group_rebalances_if_its_assignment_cannot_be_stored()
    {
        var g = SmallGroup.Active();
        g.Join("a");
        var sync = g.Sync("a", assigned: "a");
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        Assert.Equal(GroupError.RebalanceInProgress, g.Error(sync));
        Assert.Equal(GroupPhase.PreparingRebalance, g.Phase);
        g.Join("", "a");
        g.SyncAll();
        g.Commit();
        var commit = g.Commit("a", g.Group.Generation, 5);
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        Assert.Equal(GroupError.NotAvailable, g.Error(commit));
        Assert.Null(g.Fetch());
    }

    [Fact, Trait("Rule", "GROUP-FENCE-2"), Trait("Rule", "GROUP-COMMIT-1")]
    public void A_request_from_an_old_generation_is_refused_and_changes_nothing()
    {
        var g = SmallGroup.Stable("a", "b");
        var before = g.State;
        var stale = g.Group.Generation - 1;
        Assert.Equal(GroupError.IllegalGeneration, g.Heartbeat("a", stale));
        Assert.Equal(GroupError.IllegalGeneration, g.Error(g.Commit("a", stale, 5)));
        Assert.Equal(GroupError.IllegalGeneration, g.Error(g.Sync("a", stale)));
        Assert.Equal(GroupError.UnknownMemberId, g.Error(g.Commit("x", stale + 1, 5)));
        Assert.Equal(GroupError.UnknownMemberId, g.Error(g.Commit("", -1, 5)));
        Assert.Same(before, g.State);
        Assert.Empty(g.InFlight);
    }

    [Fact, Trait("Rule", "GROUP-COMMIT-1")]
    public void OffsetCommit_needs_no_generation_in_an_empty_group_and_is_refused_before_SyncGroup()
    {
        var g = SmallGroup.Active();
        Assert.Equal(GroupError.IllegalGeneration, g.Error(g.Commit("a", 1, 5)));
        g.Commit("", -1, 5);
        g.Commit();
        Assert.Equal(5, g.Fetch()!.Offset);
        g.Join("a");
        Assert.Equal(GroupError.RebalanceInProgress, g.Error(g.Commit("a", g.Group.Generation, 6)));
    }

    [Fact, Trait("Rule", "GROUP-APPEND-1")]
    public void A_group_exists_once_its_first_offset_is_committed()
    {
        var g = SmallGroup.Active();
        var commit = g.Commit("", -1, 5);
        Assert.Empty(Assert.IsType<ListAnswer>(g.Answers[g.List()]).Groups);
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        Assert.Equal(GroupError.NotAvailable, g.Error(commit));
        Assert.Empty(g.State.Groups);
        g.Commit("", -1, 6);
        g.Commit();
        Assert.Equal(6, g.Fetch()!.Offset);
    }

    [Fact, Trait("Rule", "GROUP-EXPIRE-1")]
    public void Offsets_expire_only_if_the_group_has_no_members()
    {
        var g = SmallGroup.Stable("a");
        g.Commit("a", g.Group.Generation, 5);
        g.Commit();
        g.Now += DaysInMs(8);
        g.Take(new ExpiryDue(g.Now));
        Assert.Empty(g.InFlight);
        g.Leave(("a", null));
        g.Commit();
        g.Take(new ExpiryDue(g.Now + DaysInMs(7) - 1));
        Assert.Empty(g.InFlight);
        g.Take(new ExpiryDue(g.Now + DaysInMs(7)));
        Assert.Equal(5, g.Fetch()!.Offset);
        g.Commit();
        Assert.Empty(g.State.Groups);
        Assert.Equal([new OffsetRecord("g", SmallGroup.T0, null), new GenerationRecord("g", null)], g.Log[^2..]);
    }

    [Fact, Trait("Rule", "GROUP-DELETE-1")]
    public void Only_a_group_without_members_is_deleted()
    {
        var g = SmallGroup.Active();
        Assert.Equal(GroupError.GroupIdNotFound, g.Error(g.Delete()));
        g.Join("a");
        Assert.Equal(GroupError.NonEmptyGroup, g.Error(g.Delete()));
        g.Leave(("a", null));
        g.Commit();
        var commit = g.Commit("", -1, 5);
        var delete = g.Delete();
        Assert.Equal(GroupError.LoadInProgress, g.Error(g.Join("b")));
        g.Commit();
        Assert.Equal((GroupError.None, GroupError.None), (g.Error(commit), g.Error(delete)));
        Assert.Empty(g.State.Groups);
        g.Take(new Resigned(2));
        g.Lead(3);
        Assert.Empty(g.State.Groups);
    }

    [Fact, Trait("Rule", "GROUP-DESCRIBE-1")]
    public void Groups_are_listed_and_described()
    {
        var g = SmallGroup.Active();
        Assert.Null(Assert.IsType<DescribeAnswer>(g.Answers[g.Describe()]).Group);
        g.Join("a");
        Assert.Equal(GroupPhase.CompletingRebalance,
            Assert.IsType<DescribeAnswer>(g.Answers[g.Describe()]).Group!.Phase);
        Assert.Equal([("g", "consumer")], Assert.IsType<ListAnswer>(g.Answers[g.List()]).Groups.ToArray());
    }

    private static long DaysInMs(int days) => days * 24L * 3600 * 1000;
}
