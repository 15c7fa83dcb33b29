namespace Reference.Coordination;

/// <summary>Builds a tree from a list of znodes, for example from a snapshot.</summary>
public sealed partial class Tree
{
    /// <summary>Builds a tree from a list of znodes. In this list, each parent must come before its children.</summary>
    /// <remarks>The list is read once. The order of <see cref="Nodes"/> is the fastest.</remarks>
    /// <exception cref="ArgumentException">A znode comes before its parent, two znodes have the same path, or there is
    /// no root.</exception>
    public static Tree Of(IEnumerable<KeyValuePair<string, Node>> nodes)
    {
        var builder = new Builder();
        var ephemerals = ImmutableSortedDictionary.CreateBuilder<SessionId, ImmutableSortedSet<string>>();
        var (containers, withTtl) = (NoPaths.ToBuilder(), NoPaths.ToBuilder());
        var (hash, size) = (0ul, 0L);
        foreach (var (path, node) in nodes)
        {
            builder.Add(path, node.WithChildren(ChildMap.Empty));
            hash += HashOf(path, node);
            size += path.Length + node.Data.Length;
            if (node.IsEphemeral)
                ephemerals[node.Session] = ephemerals.GetValueOrDefault(node.Session, NoPaths).Add(path);
            if (node.IsContainer) containers.Add(path);
            if (node.TtlMs > 0) withTtl.Add(path);
        }
        return new Tree(builder.Root(), ephemerals.ToImmutable(), containers.ToImmutable(), withTtl.ToImmutable(),
            Quota.None, hash, size).Recounted();
    }

    /// <summary>Collects all children of a znode, and then builds their map at once. That works while the znodes arrive
    /// in the order of <see cref="Nodes"/>. After the first znode that is out of order, the rest are inserted one by
    /// one.</summary>
    private sealed class Builder
    {
        private readonly Stack<(string Path, ChildMap.Builder Children)> _parents = [];     // ancestors of _last
        private Node? _root;
        private string? _last;      // the path of the last znode, or null once a znode was out of order
        private int _count;

        private Layout Layout => new(packs: _count > SmallCount);

        public void Add(string path, Node node)
        {
            if (_count++ == 0 && path == "/") (_root, _last) = (node, path);
            else if (SiblingsOfNext(path) is { } siblings)
            {
                siblings.Add(Paths.Name(path), node, Layout);
                _last = path;
            }
            else Insert(path, node);
        }

        public Node Root()
        {
            while (_parents.Count > 0) CompleteParent();
            return _root ?? throw new ArgumentException("The root must be the first znode.");
        }

        /// <summary>Returns the builder that collects this znode and its siblings, or null if the znode is out of
        /// order.</summary>
        private ChildMap.Builder? SiblingsOfNext(string path)
        {
            if (_last is null || path == "/") return null;
            var slash = path.LastIndexOf('/');
            var parent = slash <= 0 ? "/" : path.AsSpan(0, slash);
            if (parent.SequenceEqual(_last))
            {
                _parents.Push((_last, new()));
                return _parents.Peek().Children;
            }
            while (_parents.Count > 0 && !parent.SequenceEqual(_parents.Peek().Path)) CompleteParent();
            return _parents.TryPeek(out var open) && NameIn(path).SequenceCompareTo(open.Children.Last.Name) > 0
                ? open.Children
                : null;
        }

        private void CompleteParent()
        {
            var children = _parents.Pop().Children.ToMap(Layout);
            if (!_parents.TryPeek(out var above)) _root = _root!.WithChildren(children);
            else above.Children.Last = (above.Children.Last.Name, above.Children.Last.Node.WithChildren(children));
        }

        private void Insert(string path, Node node)
        {
            var (root, above) = (Root(), Paths.Parent(path));
            if (Find(root, path) is not null) throw new ArgumentException($"The znode {path} occurs twice.");
            var parent = Find(root, above) ?? throw new ArgumentException($"The znode {path} comes before its parent.");
            parent = parent.WithChildren(parent.ChildMap.With(NameIn(path), node, Layout));
            (_root, _last) = (With(root, above, parent, Layout), null);
        }
    }
}
