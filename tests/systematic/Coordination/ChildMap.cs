using Reference.Coordination;

namespace Reference.Systematic.Coordination;

public class ChildMapTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void Small_znodes_move_into_shared_arrays_before_their_B_tree_leaf_is_full_if_enabled(bool packs)
    {
        var node = new Node(Blob.None, AclList.Open, 1, 1, 1, 0, 0, 0, 0, 0, 0);

        var map = "abcdefghij".Aggregate(ChildMap.Empty, (all, name) => all.With($"{name}", node, new(packs)));

        Assert.Equal(node.Stat, map.Find("a")!.Stat);
        Assert.Equal(!packs, ReferenceEquals(node, map.Find("a")));
    }
}
