using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests which joining members a coordinator admits, and which of them cause a rebalance.</summary>
public class CoordinatorJoiningTests
{
    [Theory, Trait("Rule", "GROUP-STATIC-1")]
    [InlineData("u t", "sticky", GroupPhase.Stable)]
    [InlineData("t u", "sticky range", GroupPhase.Stable)]
    [InlineData("t u", "range sticky", GroupPhase.CompletingRebalance)]
    [InlineData("t", "sticky", GroupPhase.CompletingRebalance)]
    public void A_static_members_restart_rebalances_only_if_its_topics_or_the_protocol_change(
        string topics, string protocols,
        GroupPhase phase)
    {
        var g = SmallGroup.Active();
        g.Join("a", instance: "i", metadata: SmallGroup.Text(new(["t", "u"], [SmallGroup.T0])), protocols: "sticky");
        g.SyncAll();
        g.Commit();
        g.Join("a2", instance: "i", metadata: SmallGroup.Text(new([.. topics.Split(' ')], [])),
            protocols: protocols.Split(' '));
        g.Commit();
        Assert.Equal((phase, "a2"), (g.Phase, g.Group.Leader));
    }

    [Fact, Trait("Rule", "GROUP-JOIN-7")]
    public void A_full_group_refuses_only_new_members()
    {
        var g = SmallGroup.Active(SmallGroup.NoDelay with { MaxSize = 2 });
        g.Join("a", instance: "i");
        g.Join("b", mustKnowId: true);
        Assert.Equal(GroupError.GroupMaxSizeReached, g.Error(g.Join("c")));
        g.Join("", "b");
        g.Join("a2", instance: "i");
        Assert.Equal(["a2", "b"], g.Group.Members.Keys);
    }
}
