using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

/// <summary>Tests trees that are large enough to be packed, and counts what their changes allocate.</summary>
public class LargeTreeTests
{
    private const int Large = 12_000;

    [Fact, Trait("Rule", "COORD-INV-2")]
    public void A_large_tree_keeps_every_znode_through_random_changes()
    {
        var (tree, random) = (Wide(Large), new Random(1));
        var model = new SortedDictionary<string, (string Data, long Mzxid)>(StringComparer.Ordinal);
        for (var zxid = 1; zxid <= 20_000; zxid++)
        {
            var path = $"/wide/r{random.Next(3000)}";
            var data = new string('x', random.Next(20) == 0 ? 1000 : random.Next(9));
            if (!model.ContainsKey(path)) tree = tree.Create(path, Requests.Bytes(data), AclList.Open, 0, zxid, 0);
            else if (random.Next(2) == 0) tree = tree.SetData(path, Requests.Bytes(data), 1, zxid, 0);
            else tree = tree.Delete(path, zxid);
            if (tree.Find(path) is null) model.Remove(path);
            else model[path] = (data, zxid);
        }

        var changed = tree.Nodes.Where(n => n.Key.StartsWith("/wide/r", StringComparison.Ordinal));
        Assert.Equal(model.Select(m => (m.Key, m.Value.Data, m.Value.Mzxid)),
            changed.Select(n => (n.Key, Requests.Text(n.Value.Data), n.Value.Mzxid)));
        Assert.Equal(Large + model.Count, tree.CountBelow("/wide"));
        Assert.Equal(Large + model.Count, tree.Find("/wide")!.Children.Count);
        Assert.Equal(tree.Hash, Tree.Of(tree.Nodes).Hash);
    }

    [Fact, Trait("Rule", "COORD-APPLY-2")]
    public void A_tree_can_be_built_from_znodes_in_any_order_if_parents_come_first()
    {
        var tree = Wide(Large).Create("/wide/7/a", Blob.None, AclList.ReadOnly, 0, 1, 1)
            .Create("/wide-b", Blob.None, AclList.Open, 5, 2, 2);
        var (expected, random) = (Content(tree), new Random(1));

        Assert.Equal(expected, Content(Tree.Of(tree.Nodes)));
        Assert.Equal(expected, Content(Tree.Of(tree.Nodes.OrderBy(n => n.Key, StringComparer.Ordinal))));
        Assert.Equal(expected, Content(Tree.Of(tree.Nodes.OrderBy(n => (n.Key.Length, random.Next())))));
        Assert.Throws<ArgumentException>(() => Tree.Of([.. tree.Nodes, tree.Nodes.Last()]));
        Assert.Throws<ArgumentException>(() => Tree.Of([tree.Nodes.First(), .. tree.Nodes]));

        static List<(string, Stat, ulong)> Content(Tree tree) =>
            [.. tree.Nodes.Select(n => (n.Key, n.Value.Stat, Tree.HashOf(n.Key, n.Value)))];
    }

    [Fact]
    public void A_very_deep_tree_does_not_overflow_the_stack()
    {
        const int Depth = 3000, StackBytes = 128 * 1024;
        var leaf = Tree.Initial.Find("/zookeeper/quota")!;
        var paths = Enumerable.Range(1, Depth).Select(n => string.Concat(Enumerable.Repeat("/a", n))).ToList();
        var count = 0;

        var thread = new Thread(
            () => count = Tree.Of(paths.Prepend("/").Select(path => KeyValuePair.Create(path, leaf)))
                .Create(paths[^1] + "/b", Blob.None, AclList.Open, 0, 1, 1).Delete(paths[^1] + "/b", 2).Nodes.Count(),
            StackBytes);
        thread.Start();
        thread.Join();

        Assert.Equal(Depth + 1, count);
    }

    [Fact]
    public void Ten_times_as_many_siblings_make_a_write_allocate_at_most_50_percent_more()
    {
        var (tenth, whole) = (BytesForChanges(Wide(Large)), BytesForChanges(Wide(10 * Large)));

        Assert.InRange(whole, 0, tenth * 3 / 2);

        static long BytesForChanges(Tree tree)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < 1000; i++) tree = tree.Create($"/wide/x{i}", Blob.None, AclList.Open, 0, 1, 1);
            for (var i = 0; i < 1000; i++) tree = tree.Delete($"/wide/x{i}", 2);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void A_znode_with_100_bytes_of_data_uses_at_most_220_bytes_in_a_large_tree()
    {
        var (tree, count) = (Wide(Large), 10_000);
        var before = Retained.BytesOf(tree);

        for (var i = 0; i < count; i++)
            tree = tree.Create(Paths.Sequential("/wide/s", i), Blob.Wrap(new byte[100]), AclList.Open, 0, i, i);
        var grown = Retained.BytesOf(tree);
        for (var i = 0; i < count; i++)
            if (i % 10 > 0) tree = tree.Delete(Paths.Sequential("/wide/s", i), i);

        Assert.InRange((grown - before) / count, 100, 220);
        Assert.InRange(Retained.BytesOf(tree) - before, 0, (grown - before) / 2);
    }

    private static Tree Wide(int children)
    {
        var leaf = Tree.Initial.Find("/zookeeper/quota")!;
        var paths = Enumerable.Range(0, children).Select(i => $"/wide/{i}").Order(StringComparer.Ordinal);
        return Tree.Of(((string[])["/", "/wide", .. paths]).Select(path => KeyValuePair.Create(path, leaf)));
    }
}
