namespace Reference.Coordination;

/// <summary>Stores several small, childless znodes in a few shared arrays. As separate objects, the znodes would take
/// nearly twice the memory, and the garbage collector would have to visit each of them.</summary>
internal sealed class Pack
{
    /// <summary>A znode goes into the shared arrays only if the length of its name plus the length of its data is at
    /// most this.</summary>
    private const int MaxSize = 512;

    private readonly Row[] _rows;
    private readonly string _names;
    private readonly byte[] _data;
    private readonly AclList[] _acls;       // a single entry if all znodes have the same ACL

    /// <param name="znodes">At most 32 znodes, each of which must pass <see cref="Fits"/>.</param>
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

    /// <summary>Returns whether a znode can be packed. It must be small and persistent, and must never have had a child
    /// or a change of its ACL, because a pack doesn't store those fields.</summary>
    public static bool Fits(ReadOnlySpan<char> name, Node node) =>
        node is { HasChildren: false, Creations: 0, Aversion: 0, EphemeralOwner: 0 } && node.Pzxid == node.Czxid
        && name.Length + node.Data.Length <= MaxSize;

    public ReadOnlySpan<char> NameAt(int index) =>
        _names.AsSpan()[(index == 0 ? 0 : _rows[index - 1].NameEnd).._rows[index].NameEnd];

    /// <summary>Unpacks the znode at this index into a new object.</summary>
    public Node NodeAt(int index) => NodeAt(index, DataAt(index));

    /// <summary>Unpacks a znode without copying its data, which is returned in <c>data</c>. The returned znode's own
    /// <c>Data</c> is empty, or <see cref="Blob.None"/> if the data is null.</summary>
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

    /// <summary>The metadata of one packed znode, and the end offsets of its name and data in the shared
    /// arrays.</summary>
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
