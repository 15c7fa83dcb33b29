using System.Numerics;

namespace Reference.Coordination;

/// <summary>A znode with its path and its hash. The hash of the whole tree is the sum of the hashes of all
/// znodes.</summary>
internal sealed class Entry(string path, Node node)
{
    public string Path { get; } = path;

    public Node Node { get; } = node;

    public ulong Fingerprint { get; } = Tree.HashOf(path, node);
}

/// <summary>A hash function for paths. Tests use a function of their own to cause hash collisions.</summary>
internal interface IPathHash
{
    static abstract int Of(string path);
}

/// <summary>Hashes paths with .NET's string hash. This hash differs in each process, so clients can't choose paths that
/// collide.</summary>
internal readonly struct RandomizedHash : IPathHash
{
    public static int Of(string path) => path.GetHashCode();
}

/// <summary>An immutable map from paths to znodes. A change creates a new map, which shares most of its memory with the
/// old map.</summary>
/// <remarks>The map is a hash trie. Each branch has 16 slots and stores only the used ones (Bagwell, "Ideal Hash
/// Trees", 2001). An entry's slot depends on the hash of its path, which differs in each process. So the map can't be
/// enumerated, and <see cref="Tree.Nodes"/> follows the children's names instead. With ten thousand znodes, a change
/// copies about half a kilobyte. A balanced tree would copy twice as much and compare more paths.</remarks>
internal sealed class PathMap<THash> where THash : struct, IPathHash
{
    private const int Bits = 4, Mask = (1 << Bits) - 1, HashBits = 32;

    public static readonly PathMap<THash> Empty = new(new(0, []), 0);

    private readonly Branch _root;

    private PathMap(Branch root, int count) => (_root, Count) = (root, count);

    public int Count { get; }

    /// <summary>Returns the entry with this path, or null if there is no such entry.</summary>
    public Entry? Find(string path)
    {
        var hash = THash.Of(path);
        object at = _root;
        for (var shift = 0; ; shift += Bits)
        {
            if (at is Branch branch)
            {
                if (branch.Find(hash >> shift & Mask) is not { } next) return null;
                at = next;
            }
            else if (at is Entry entry) return entry.Path == path ? entry : null;
            else return Array.Find((Entry[])at, e => e.Path == path);
        }
    }

    /// <summary>Adds an entry, and returns the new map. If the map already has an entry with the same path, the new
    /// entry replaces it.</summary>
    public PathMap<THash> With(Entry entry)
    {
        var added = true;
        var root = (Branch)Put(_root, 0, entry, THash.Of(entry.Path), ref added);
        return new(root, added ? Count + 1 : Count);
    }

    /// <summary>Removes the entry with this path, and returns the new map. The entry must exist.</summary>
    public PathMap<THash> Without(string path) =>
        new((Branch?)Remove(_root, 0, path, THash.Of(path)) ?? Empty._root, Count - 1);

    private static object Put(object? at, int shift, Entry entry, int hash, ref bool added)
    {
        switch (at)
        {
            case null: return entry;
            case Branch branch:
                var slot = hash >> shift & Mask;
                return branch.With(slot, Put(branch.Find(slot), shift + Bits, entry, hash, ref added));
            case Entry other when other.Path == entry.Path:
                added = false;
                return entry;
            case Entry other when shift >= HashBits: return new[] { other, entry };
            case Entry other:
                var split = new Branch(0, []).With(THash.Of(other.Path) >> shift & Mask, other);
                return Put(split, shift, entry, hash, ref added);
            default:
                var same = (Entry[])at;
                added = !Array.Exists(same, e => e.Path == entry.Path);
                return (Entry[])[.. same.Where(e => e.Path != entry.Path), entry];
        }
    }

    private static object? Remove(object at, int shift, string path, int hash)
    {
        if (at is Entry) return null;
        if (at is Entry[] same)
            return same.Length == 2 ? same.Single(e => e.Path != path) : same.Where(e => e.Path != path).ToArray();

        var branch = (Branch)at;
        var slot = hash >> shift & Mask;
        return Remove(branch.Find(slot)!, shift + Bits, path, hash) is { } left
            ? branch.With(slot, left)
            : branch.Without(slot, shift > 0);
    }

    /// <summary>An inner node of the hash trie behind <c>PathMap</c>. Each of the node's sixteen slots can hold map
    /// entries or a child node.</summary>
    /// <remarks>Only used slots are stored. A slot holds an entry, another branch, or an array of entries with equal
    /// hashes.</remarks>
    private sealed class Branch(int usedSlots, object[] children)
    {
        public object? Find(int slot) => (usedSlots >> slot & 1) == 0 ? null : children[IndexOf(slot)];

        public Branch With(int slot, object child)
        {
            var index = IndexOf(slot);
            if ((usedSlots >> slot & 1) != 0)
            {
                var copy = children.AsSpan().ToArray();
                copy[index] = child;
                return new(usedSlots, copy);
            }
            var grown = new object[children.Length + 1];
            children.AsSpan(0, index).CopyTo(grown);
            grown[index] = child;
            children.AsSpan(index).CopyTo(grown.AsSpan(index + 1));
            return new(usedSlots | 1 << slot, grown);
        }

        /// <summary>Returns a copy of this tree node with one child removed. Returns null if that child was the only
        /// one.</summary>
        /// <remarks>If only entries of one hash are left, they replace the branch, except at the root.</remarks>
        public object? Without(int slot, bool mayCollapse)
        {
            if (children.Length == 1) return null;
            var index = IndexOf(slot);
            if (mayCollapse && children.Length == 2 && children[1 - index] is not Branch) return children[1 - index];
            var shrunk = new object[children.Length - 1];
            children.AsSpan(0, index).CopyTo(shrunk);
            children.AsSpan(index + 1).CopyTo(shrunk.AsSpan(index));
            return new Branch(usedSlots & ~(1 << slot), shrunk);
        }

        private int IndexOf(int slot) => BitOperations.PopCount((uint)usedSlots & (1u << slot) - 1);
    }
}
