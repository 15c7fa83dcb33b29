using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests how consumers join a group, get their partitions, send heartbeats and leave.</summary>
public class CoordinatorMembersTests
{
    [Fact, Trait("Rule", "GROUP-PHASE-1")]
    public void The_phase_table_lists_every_transition_of_a_group()
    {
        var listed = Enum.GetValues<GroupPhase>().SelectMany(p => Enum.GetValues<GroupTrigger>()
            .Where(t => GroupPhases.Machine(p).CanFire(t)).Select(t => (p, t, GroupPhases.After(p, t))));
        Assert.Equal(
        [
            (GroupPhase.Empty, GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance),
            (GroupPhase.PreparingRebalance, GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance),
            (GroupPhase.PreparingRebalance, GroupTrigger.AllJoined, GroupPhase.CompletingRebalance),
            (GroupPhase.PreparingRebalance, GroupTrigger.LastMemberLeft, GroupPhase.Empty),
            (GroupPhase.CompletingRebalance, GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance),
            (GroupPhase.CompletingRebalance, GroupTrigger.AssignmentCommitted, GroupPhase.Stable),
            (GroupPhase.Stable, GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance),
        ], listed);
        Assert.Throws<InvalidOperationException>(() =>
            GroupPhases.After(GroupPhase.Empty, GroupTrigger.AssignmentCommitted));
    }

    [Fact, Trait("Rule", "GROUP-JOIN-1")]
    public void A_session_timeout_outside_the_limits_is_refused()
    {
        var g = SmallGroup.Active();
        Assert.Equal(GroupError.InvalidSessionTimeout, g.Error(g.Join("a", sessionMs: 5_999)));
        Assert.Equal(GroupError.InvalidSessionTimeout, g.Error(g.Join("a", sessionMs: 1_800_001)));
        Assert.Empty(g.State.Groups);
        Assert.Equal(GroupError.None, g.Error(g.Join("a", sessionMs: 6_000)));
    }

    [Fact, Trait("Rule", "GROUP-JOIN-2")]
    public void A_member_without_a_common_protocol_is_refused()
    {
        var g = SmallGroup.Stable("a");
        var before = g.State;
        Assert.Equal(GroupError.InconsistentProtocol, g.Error(g.Join("b", protocols: "sticky")));
        Assert.Equal(GroupError.InconsistentProtocol, g.Error(g.Join("b", type: "connect")));
        Assert.Equal(GroupError.UnknownMemberId, g.Error(g.Join("", "stranger")));
        Assert.Same(before, g.State);
    }

    [Fact, Trait("Rule", "GROUP-JOIN-2")]
    public void The_only_member_of_a_group_cannot_change_its_protocol_type()
    {
        var g = SmallGroup.Stable("a");
        Assert.Equal(GroupError.InconsistentProtocol, g.Error(g.Join("", "a", type: "connect")));
    }

    [Fact, Trait("Rule", "GROUP-JOIN-3")]
    public void A_first_JoinGroup_gets_MEMBER_ID_REQUIRED_and_the_id_to_join_with()
    {
        var g = SmallGroup.Active();
        var answer = g.Joined(g.Join("a", mustKnowId: true));
        Assert.Equal((GroupError.MemberIdRequired, "a"), (answer.Error, answer.Member));
        Assert.Empty(g.Group.Members);
        Assert.Equal(GroupError.None, g.Error(g.Join("", "a", mustKnowId: true)));
        Assert.Equal(["a"], g.Group.Members.Keys);
        Assert.Empty(g.Group.Pending);
    }

    [Fact, Trait("Rule", "GROUP-JOIN-4"), Trait("Rule", "GROUP-BEAT-1")]
    public void A_new_member_makes_a_stable_group_rebalance()
    {
        var g = SmallGroup.Stable("a");
        var join = g.Join("b");
        Assert.True(g.IsWaiting(join));
        Assert.Equal(GroupError.RebalanceInProgress, g.Heartbeat("a"));
        g.Join("", "a");
        Assert.Equal(2, g.Joined(join).Generation);
    }

    [Fact, Trait("Rule", "GROUP-JOIN-5")]
    public void A_repeated_JoinGroup_starts_a_rebalance_if_it_comes_from_the_leader_but_not_a_follower()
    {
        var g = SmallGroup.Stable("a", "b");
        var generation = g.Group.Generation;
        Assert.Equal(generation, g.Joined(g.Join("", "b")).Generation);
        Assert.Equal(GroupPhase.Stable, g.Phase);
        Assert.True(g.IsWaiting(g.Join("", "a")));
        Assert.Equal(GroupPhase.PreparingRebalance, g.Phase);
        var first = g.Answers.Count;
        var again = g.Join("", "a");
        Assert.Equal(GroupError.RebalanceInProgress, g.Error(again - 1));
        Assert.Equal(first + 1, g.Answers.Count);
        g.Join("", "b", metadata: "u");
        Assert.Equal(generation + 1, g.Joined(again).Generation);
    }

    [Fact, Trait("Rule", "GROUP-JOIN-6"), Trait("Rule", "GROUP-REBALANCE-2")]
    public void A_rebalance_stops_waiting_for_a_new_member_that_does_not_join()
    {
        var g = SmallGroup.Active();
        g.Join("a", mustKnowId: true);
        var join = g.Join("b");
        Assert.True(g.IsWaiting(join));
        g.Take(new SessionDue("g", "a", g.Now + 9_999));
        Assert.True(g.IsWaiting(join));
        g.Take(new SessionDue("g", "a", g.Now + 10_000));
        Assert.Equal(GroupError.None, g.Error(join));
    }

    [Fact, Trait("Rule", "GROUP-STATIC-1")]
    public void A_static_member_that_restarts_takes_its_place_without_a_rebalance()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.SyncAll();
        g.Commit();
        var join = g.Join("a2", instance: "i");
        Assert.True(g.IsWaiting(join));
        g.Commit();
        Assert.Equal((1, "a2"), (g.Joined(join).Generation, g.Joined(join).Member));
        Assert.Equal(GroupPhase.Stable, g.Phase);
        Assert.Equal(SmallGroup.Bytes("a"),
            Assert.IsType<SyncAnswer>(g.Answers[g.Sync("a2", instance: "i")]).Assignment);
        g.Take(new Resigned(2));
        g.Lead(3);
        Assert.Equal(GroupError.None, g.Heartbeat("a2", instance: "i"));
    }

    [Fact, Trait("Rule", "GROUP-FENCE-1")]
    public void The_old_id_of_a_static_member_is_refused()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.SyncAll();
        g.Commit();
        g.Join("a2", instance: "i");
        g.Commit();
        var before = g.State;
        Assert.Equal(GroupError.FencedInstanceId, g.Heartbeat("a", instance: "i"));
        Assert.Equal(GroupError.FencedInstanceId, g.Error(g.Commit("a", 1, 5, instance: "i")));
        Assert.Equal(GroupError.UnknownMemberId, g.Heartbeat("a"));
        Assert.Equal(GroupError.UnknownMemberId, g.Heartbeat("a2", instance: "j"));
        Assert.Same(before, g.State);
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-1")]
    public void The_first_rebalance_of_an_empty_group_waits_for_the_initial_rebalance_delay()
    {
        var g = SmallGroup.Active(new(InitialDelayMs: 3_000));
        var start = g.Now;
        var first = g.Join("a", rebalanceMs: 5_000);
        Assert.Equal(start + 3_000, g.RebalanceAlarm);
        g.Now += 1_000;
        var second = g.Join("b", rebalanceMs: 5_000);
        g.Now = start + 3_000;
        g.Take(new RebalanceDue("g", g.Now));
        Assert.True(g.IsWaiting(first));
        Assert.Equal(start + 5_000, g.RebalanceAlarm);
        g.Take(new RebalanceDue("g", start + 5_000));
        Assert.Equal((1, 1), (g.Joined(first).Generation, g.Joined(second).Generation));
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-2"), Trait("Rule", "GROUP-REBALANCE-4")]
    public void A_rebalance_ends_when_all_members_have_joined()
    {
        var g = SmallGroup.Stable("a", "b");
        var c = g.Join("c");
        var b = g.Join("", "b");
        Assert.True(g.IsWaiting(c));
        var a = g.Joined(g.Join("", "a"));
        Assert.Equal((3, "a", "range"), (a.Generation, a.Leader, a.Protocol));
        Assert.Equal(["a", "b", "c"], a.Members.Select(m => m.Id));
        Assert.Empty(g.Joined(b).Members);
        Assert.Equal(3, g.Joined(c).Generation);
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-3")]
    public void A_member_that_does_not_join_in_time_is_removed()
    {
        var g = SmallGroup.Stable("a", "b");
        var c = g.Join("c");
        g.Join("", "b");
        g.Take(new RebalanceDue("g", g.RebalanceAlarm - 1));
        Assert.True(g.IsWaiting(c));
        g.Now = g.RebalanceAlarm;
        g.Take(new RebalanceDue("g", g.Now));
        Assert.Equal((GroupError.None, "b"), (g.Error(c), g.Joined(c).Leader));
        Assert.Equal(GroupError.UnknownMemberId, g.Heartbeat("a"));
        var sync = g.Sync("c");
        g.Take(new RebalanceDue("g", g.RebalanceAlarm));
        Assert.Equal(GroupError.RebalanceInProgress, g.Error(sync));
        Assert.Equal(["c"], g.Group.Members.Keys);
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-5"), Trait("Rule", "GROUP-LEAVE-1")]
    public void A_group_is_stored_as_empty_when_its_last_member_leaves()
    {
        var g = SmallGroup.Stable("a");
        Assert.Equal([GroupError.None], g.Leave(("a", null)));
        Assert.Equal(GroupPhase.Empty, g.Phase);
        g.Commit();
        var last = Assert.IsType<GenerationRecord>(g.Log[^1]).Value!;
        Assert.Equal((2, null, true), (last.Generation, last.Leader, last.Members.IsEmpty));
        Assert.Equal(GroupError.UnknownMemberId, g.Heartbeat("a"));
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-6")]
    public void The_common_protocol_with_the_most_votes_wins()
    {
        var g = SmallGroup.Active();
        g.Join("a", protocols: ["new", "range", "sticky"]);
        g.Join("b", protocols: ["sticky", "range"]);
        g.Join("c", protocols: ["sticky", "range"]);
        var a = g.Join("", "a", protocols: ["new", "range", "sticky"]);
        Assert.Equal("sticky", g.Joined(a).Protocol);
    }

    [Fact, Trait("Rule", "GROUP-SYNC-1"), Trait("Rule", "GROUP-APPEND-1")]
    public void Members_get_their_partitions_when_the_assignment_is_committed()
    {
        var g = SmallGroup.Active();
        g.Join("a");
        g.Join("b");
        g.Join("", "a");
        var b = g.Sync("b");
        var a = g.Sync("a", assigned: ["a", "b"]);
        Assert.True(g.IsWaiting(a) && g.IsWaiting(b));
        Assert.Single(g.InFlight);
        g.Commit();
        Assert.Equal((SmallGroup.Bytes("a"), SmallGroup.Bytes("b")),
            (Assert.IsType<SyncAnswer>(g.Answers[a]).Assignment, Assert.IsType<SyncAnswer>(g.Answers[b]).Assignment));
    }

    [Fact, Trait("Rule", "GROUP-SYNC-2")]
    public void An_assignment_for_an_earlier_generation_is_ignored()
    {
        var g = SmallGroup.Active();
        g.Join("a");
        var stale = g.Sync("a", assigned: "a");
        g.Join("b");
        Assert.Equal(GroupError.RebalanceInProgress, g.Error(stale));
        g.Join("", "a");
        var b = g.Sync("b");
        g.Commit();
        Assert.True(g.IsWaiting(b));
        Assert.Equal(GroupPhase.CompletingRebalance, g.Phase);
    }

    [Fact, Trait("Rule", "GROUP-BEAT-1")]
    public void A_heartbeat_extends_the_session()
    {
        var g = SmallGroup.Stable("a");
        g.Now += 9_000;
        Assert.Equal(GroupError.None, g.Heartbeat("a"));
        Assert.Equal(g.Now + 10_000, g.SessionAlarms["a"]);
    }

    [Fact, Trait("Rule", "GROUP-BEAT-2")]
    public void An_outdated_session_timer_removes_no_member()
    {
        var g = SmallGroup.Stable("a", "b");
        g.Now += 9_000;
        g.Heartbeat("a");
        Assert.NotNull(g.Take(new SessionDue("g", "a", g.Now + 1_000)));
        Assert.Equal(GroupPhase.Stable, g.Phase);
        g.Take(new SessionDue("g", "b", g.Now + 1_000));
        Assert.Equal(["a"], g.Group.Members.Keys);
        g.Join("", "a");
        g.Take(new SessionDue("g", "a", g.Now + 10_000));
        Assert.Equal(GroupPhase.Empty, g.Phase);
    }

    [Fact, Trait("Rule", "GROUP-BEAT-2")]
    public void A_member_that_waits_for_a_rebalance_counts_as_alive()
    {
        var g = SmallGroup.Stable("a", "b");
        g.Join("", "a");
        g.Take(new SessionDue("g", "a", g.Now + 10_000));
        Assert.Equal(["a", "b"], g.Group.Members.Keys);
        Assert.Equal(g.Now + 20_000, g.SessionAlarms["a"]);
    }

    [Fact, Trait("Rule", "GROUP-BEAT-2")]
    public void A_members_session_timeout_restarts_when_a_rebalance_interrupts_its_SyncGroup()
    {
        var g = SmallGroup.Stable("a", "b");
        g.Join("", "a");
        g.Join("", "b");
        var sync = g.Sync("b");

        g.Now += 10_000;
        g.Take(new SessionDue("g", "a", g.Now));
        g.Take(new SessionDue("g", "b", g.Now));

        Assert.Equal(GroupError.RebalanceInProgress, g.Error(sync));
        Assert.Equal(["b"], g.Group.Members.Keys);
        Assert.Equal(g.Now + 10_000, g.SessionAlarms["b"]);
    }

    [Fact, Trait("Rule", "GROUP-LEAVE-1")]
    public void The_other_members_rebalance_when_a_member_leaves()
    {
        var g = SmallGroup.Stable("a", "b");
        g.Leave(("a", null));
        Assert.Equal(GroupError.RebalanceInProgress, g.Heartbeat("b"));
        var b = g.Joined(g.Join("", "b"));
        Assert.Equal(("b", 3), (b.Leader, b.Generation));
    }

    [Fact, Trait("Rule", "GROUP-LEAVE-2")]
    public void A_static_member_can_be_removed_by_its_instance_id()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.Join("b", mustKnowId: true);
        Assert.Equal([GroupError.None, GroupError.UnknownMemberId, GroupError.None],
            g.Leave(("", "i"), ("", "j"), ("b", null)));
        Assert.Empty(g.Group.Members);
        Assert.Empty(g.Group.Pending);
    }

    [Fact, Trait("Rule", "GROUP-BEAT-2"), Trait("Rule", "GROUP-SYNC-2")]
    public void A_members_session_timeout_restarts_when_it_gets_its_assignment()
    {
        var g = SmallGroup.Active();
        g.Join("a");
        g.Sync("a", assigned: "a");
        g.Now += 9_999;
        g.Commit();
        Assert.Equal(g.Now + 10_000, g.SessionAlarms["a"]);
        g.Take(new SessionDue("g", "a", g.Now + 1));
        Assert.Equal(["a"], g.Group.Members.Keys);
    }

    [Fact, Trait("Rule", "GROUP-STATIC-1"), Trait("Rule", "GROUP-APPEND-1")]
    public void A_static_members_new_id_is_valid_once_it_is_committed()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.SyncAll();
        g.Commit();
        var refused = g.Join("a2", instance: "i");
        Assert.Equal(GroupError.None, g.Heartbeat("a", instance: "i"));
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        Assert.Equal((GroupError.NotAvailable, GroupPhase.Stable), (g.Error(refused), g.Phase));
        Assert.Equal(GroupError.None, g.Heartbeat("a", instance: "i"));

        var join = g.Join("a3", instance: "i");
        g.Now += 5_000;
        g.Commit();
        Assert.Equal(("a3", g.Now + 10_000), (g.Joined(join).Member, g.SessionAlarms["a3"]));
        Assert.Equal(GroupError.FencedInstanceId, g.Heartbeat("a", instance: "i"));

        var last = g.Join("a4", instance: "i");
        g.Take(new Resigned(2));
        Assert.Equal(GroupError.NotCoordinator, g.Error(last));
    }

    [Fact, Trait("Rule", "GROUP-STATIC-1")]
    public void A_restarted_static_member_joins_a_rebalance_that_began_while_its_new_id_was_written()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.SyncAll();
        g.Commit();
        var join = g.Join("a2", instance: "i");
        var other = g.Join("b");
        Assert.Equal(GroupPhase.PreparingRebalance, g.Phase);
        g.Commit();
        Assert.Equal((2, "a2", 2), (g.Joined(join).Generation, g.Joined(join).Member, g.Joined(other).Generation));
        Assert.Equal(["a2", "b"], g.Group.Members.Keys);
    }

    [Fact, Trait("Rule", "GROUP-JOIN-3"), Trait("Rule", "GROUP-REBALANCE-3")]
    public void A_new_member_may_still_join_after_a_rebalance_that_ended_without_it()
    {
        var g = SmallGroup.Active(new(InitialDelayMs: 3_000));
        g.Join("a");
        g.Now += 2_999;
        g.Join("b", mustKnowId: true);
        g.Now += 1;
        g.Take(new RebalanceDue("g", g.Now));
        Assert.Equal(1, g.Group.Generation);
        g.Leave(("a", null));
        g.Take(new RebalanceDue("g", g.RebalanceAlarm));
        Assert.Equal(GroupPhase.Empty, g.Phase);
        Assert.True(g.IsWaiting(g.Join("", "b")));
        Assert.Equal(["b"], g.Group.Members.Keys);
    }

    [Fact, Trait("Rule", "GROUP-REBALANCE-5"), Trait("Rule", "GROUP-APPEND-2")]
    public void A_coordinator_retries_a_failed_write_of_an_empty_groups_metadata()
    {
        var g = SmallGroup.Stable("a");
        g.Leave(("a", null));
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        Assert.Equal(g.Now + 1_000, g.RebalanceAlarm);
        Assert.Empty(g.InFlight);
        g.Take(new RebalanceDue("g", g.RebalanceAlarm));
        g.Commit();
        Assert.True(Assert.IsType<GenerationRecord>(g.Log[^1]).Value!.Members.IsEmpty);
        Assert.NotNull(g.Take(new RebalanceDue("g", g.RebalanceAlarm)));
        Assert.Empty(g.InFlight);
    }
}
