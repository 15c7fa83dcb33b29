namespace Reference.Coordination;

/// <summary>Visits the znodes below one znode, each before its children and siblings in the order of their names. It
/// copies neither paths nor data, because a snapshot does this for a million znodes while the server works.</summary>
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

    /// <summary>The path of the present znode. It is valid until the next move.</summary>
    public ReadOnlySpan<char> Path => _path.AsSpan(0, _length);

    public Node Node => _leaf!.NodeAt(_at);

    /// <summary>Returns the present znode, whose own data tells only whether it has any, and its real data.</summary>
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

    /// <summary>A znode on the way to the present one, and how far the walk has come among its children.</summary>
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
