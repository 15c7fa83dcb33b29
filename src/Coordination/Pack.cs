namespace Reference.Coordination;

/// <summary>Small znodes without children, stored in a few arrays that they share. As objects of their own they would
/// take nearly twice the memory, and the garbage collector would have to visit each of them.</summary>
internal sealed class Pack
{
    /// <summary>The most characters of its name and bytes of its data that a packed znode can have together.</summary>
    private const int MaxSize = 512;

    private readonly Row[] _rows;
    private readonly string _names;
    private readonly byte[] _data;
    private readonly AclList[] _acls;       // only one if all znodes have the same

    /// <param name="znodes">At most 32 znodes that all fit.</param>
    public Pack(ReadOnlySpan<(string Name, Node Node)> znodes)
    {
        var (names, size, isAlike) = (new string[znodes.Length], 0, true);
        foreach (var (_, node) in znodes)
            (size, isAlike) = (size + node.Data.Length, isAlike && node.Acl.Equals(znodes[0].Node.Acl));
        (_rows, _data, _acls) = (new Row[znodes.Length], new byte[size], new AclList[isAlike ? 1 : znodes.Length]);
        for (int i = 0, nameEnd = 0, dataEnd = 0; i < znodes.Length; i++)
        {
            (names[i], var node) = znodes[i];
            if (i < _acls.Length) _acls[i] = node.Acl;
            node.Data.Span.CopyTo(_data.AsSpan(dataEnd));
            (nameEnd, dataEnd) = (nameEnd + names[i].Length, dataEnd + node.Data.Length);
            _rows[i] = new(node, nameEnd, dataEnd);
        }
        _names = string.Concat(names);
    }

    public int Count => _rows.Length;

    /// <summary>Returns whether a znode is small, and needs no field that a pack lacks.</summary>
    public static bool Fits(ReadOnlySpan<char> name, Node node) =>
        node is { HasChildren: false, Creations: 0, Aversion: 0, EphemeralOwner: 0 } && node.Pzxid == node.Czxid
        && name.Length + node.Data.Length <= MaxSize;

    public ReadOnlySpan<char> NameAt(int index) =>
        _names.AsSpan()[(index == 0 ? 0 : _rows[index - 1].NameEnd).._rows[index].NameEnd];

    /// <summary>Makes a new object for a znode.</summary>
    public Node NodeAt(int index) => NodeAt(index, DataAt(index));

    /// <summary>Returns a znode's data without a copy, and a znode whose own data tells only whether it has
    /// any.</summary>
    public Node PeekAt(int index, out ReadOnlySpan<byte> data)
    {
        data = DataAt(index);
        return NodeAt(index, []);
    }

    private ReadOnlySpan<byte> DataAt(int index) =>
        _data.AsSpan((index == 0 ? 0 : _rows[index - 1].DataEnd).._rows[index].DataEnd);

    private Node NodeAt(int index, ReadOnlySpan<byte> data)
    {
        ref readonly var row = ref _rows[index];
        return new(row.HasData ? Blob.Of(data) : Blob.None, row.DataHash, _acls[Math.Min(index, _acls.Length - 1)],
            row.Czxid, row.Mzxid, row.Czxid, row.CtimeMs, row.MtimeMs, row.Version, 0, 0, 0, ChildMap.Empty);
    }

    /// <summary>The numbers of one znode, and where its name and its data end.</summary>
    private readonly struct Row(Node node, int nameEnd, int dataEnd)
    {
        public readonly ulong DataHash = node.DataHash;
        public readonly long Czxid = node.Czxid, Mzxid = node.Mzxid, CtimeMs = node.CtimeMs, MtimeMs = node.MtimeMs;
        public readonly int Version = node.Version;
        public readonly short NameEnd = (short)nameEnd;
        private readonly short _dataEnd = (short)(node.Data.IsNone ? ~dataEnd : dataEnd);

        public bool HasData => _dataEnd >= 0;

        public int DataEnd => HasData ? _dataEnd : ~_dataEnd;
    }
}
