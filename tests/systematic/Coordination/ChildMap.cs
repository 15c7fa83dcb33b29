using Reference.Coordination;

namespace Reference.Systematic.Coordination;

public class ChildMapTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void Small_znodes_give_up_their_objects_before_their_leaf_is_full_if_the_layout_packs(bool packs)
    {
        var node = new Node(Blob.None, AclList.Open, 1, 1, 1, 0, 0, 0, 0, 0, 0);

        var map = "abcdefghij".Aggregate(ChildMap.Empty, (all, name) => all.With($"{name}", node, new(packs)));

        Assert.Equal(node.Stat, map.Find("a")!.Stat);
        Assert.Equal(!packs, ReferenceEquals(node, map.Find("a")));
    }
}
