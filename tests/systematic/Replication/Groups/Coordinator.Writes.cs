using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests what a group coordinator does when several writes to its log are pending for the same
/// group.</summary>
public class CoordinatorWritesTests
{
    [Fact, Trait("Rule", "GROUP-STATIC-1")]
    public void The_new_ids_of_two_static_members_that_restart_together_survive_a_coordinator_failover()
    {
        var g = TwoStaticMembers();
        g.Join("a2", instance: "i");
        g.Join("b2", instance: "j");
        g.Commit();
        g.Lead(2);
        Assert.Equal(["a2", "b2"], g.Group.Members.Keys);
    }

    [Fact, Trait("Rule", "GROUP-DELETE-1")]
    public void A_restarted_static_member_does_not_join_a_group_that_is_being_deleted()
    {
        var g = TwoStaticMembers();
        var join = g.Join("a2", instance: "i");
        g.Leave(("", "i"), ("", "j"));
        g.Delete();
        g.Commit();
        Assert.Equal(GroupError.LoadInProgress, g.Error(join));
    }

    [Fact, Trait("Rule", "GROUP-DELETE-1"), Trait("Rule", "GROUP-APPEND-2")]
    public void A_repeated_write_does_not_bring_a_deleted_group_back()
    {
        var g = SmallGroup.Stable("a");
        g.Leave(("a", null));
        g.Take(new AppendFailed(g.InFlight[0].Number, GroupError.NotAvailable, g.Now));
        g.Delete();
        g.Take(new RebalanceDue("g", g.RebalanceAlarm));
        g.Commit();
        g.Lead(2);
        Assert.Empty(g.State.Groups);
    }

    private static SmallGroup TwoStaticMembers()
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i");
        g.Join("b", instance: "j");
        g.Join("", "a", instance: "i");
        g.SyncAll();
        g.Commit();
        return g;
    }
}
