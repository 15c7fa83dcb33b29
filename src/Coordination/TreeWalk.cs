namespace Reference.Coordination;

/// <summary>Walks a subtree depth-first: parents before their children, and siblings sorted by name. It copies neither
/// paths nor data, because a running server may walk a million znodes to write a snapshot.</summary>
internal sealed class TreeWalk
{
    private readonly Stack<Parent> _parents = [];
    private char[] _path;
    private int _length;
    private ChildMap? _leaf;
    private int _at;

    public TreeWalk(string path, Node node)
    {
        _path = path.ToCharArray();
        _parents.Push(new(node, path == "/" ? 0 : path.Length));
    }

    /// <summary>The path of the current znode. It is valid until the next call of <see cref="MoveNext"/>.</summary>
    public ReadOnlySpan<char> Path => _path.AsSpan(0, _length);

    public Node Node => _leaf!.NodeAt(_at);

    /// <summary>Returns the current znode without copying its data. Read the data from <c>data</c>, because the
    /// returned znode may lack it.</summary>
    public Node Peek(out ReadOnlySpan<byte> data) => _leaf!.PeekAt(_at, out data);

    public bool MoveNext()
    {
        if (_leaf?.LooseAt(_at) is { HasChildren: true } node) _parents.Push(new(node, _length));
        while (_parents.TryPeek(out var parent))
        {
            if (parent.MoveNext())
            {
                (_leaf, _at) = (parent.Leaf, parent.At);
                Enter(parent.PathLength, _leaf.NameAt(_at));
                return true;
            }
            _parents.Pop();
        }
        _leaf = null;
        return false;
    }

    private void Enter(int parentLength, ReadOnlySpan<char> name)
    {
        _length = parentLength + 1 + name.Length;
        if (_length > _path.Length) Array.Resize(ref _path, 2 * _length);
        _path[parentLength] = '/';
        name.CopyTo(_path.AsSpan(parentLength + 1));
    }

    /// <summary>An ancestor of the current znode, and the walk's position among that ancestor's children.</summary>
    private sealed class Parent(Node node, int pathLength)
    {
        private readonly IEnumerator<ChildMap> _leaves = node.ChildMap.Leaves().GetEnumerator();

        public int PathLength => pathLength;

        public ChildMap Leaf { get; private set; } = ChildMap.Empty;

        public int At { get; private set; }

        public bool MoveNext()
        {
            for (At++; At >= Leaf.Count; (Leaf, At) = (_leaves.Current, 0))
                if (!_leaves.MoveNext()) return false;
            return true;
        }
    }
}
