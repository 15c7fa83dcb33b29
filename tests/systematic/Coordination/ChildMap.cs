using Reference.Coordination;

namespace Reference.Systematic.Coordination;

public class ChildMapTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void With_packing_on_small_znodes_are_packed_before_their_B_tree_leaf_is_full(bool packs)
    {
        var node = new Node(Blob.None, AclList.Open, 1, 1, 1, 0, 0, 0, 0, 0, 0);

        var map = "abcdefghij".Aggregate(ChildMap.Empty, (all, name) => all.With($"{name}", node, new(packs)));

        Assert.Equal(node.Stat, map.Find("a")!.Stat);
        Assert.Equal(!packs, ReferenceEquals(node, map.Find("a")));
    }
}
