using System.Runtime.InteropServices;

namespace Reference.Coordination;

/// <summary>Settings for the pages of a <see cref="ChildMap"/>'s B-tree. They don't affect the map's content.</summary>
/// <param name="packs">Whether small znodes go into a <see cref="Pack"/>, which saves memory but slows reads.</param>
/// <param name="width">The maximum number of items in a page. Tests use a small width to get a tall tree.</param>
internal readonly struct Layout(bool packs, int width = Layout.MaxWidth)
{
    public const int MaxWidth = 32;

    public bool Packs => packs;

    public int Width => width;
}

/// <summary>The methods that build whole pages of the B-tree.</summary>
internal sealed partial class ChildMap
{
    // If all znodes of a leaf are packed, its two arrays depend only on its length, so such leaves share them.
    private static readonly (string?[] Names, object[] Items)[] AllPacked =
    [
        .. Enumerable.Range(0, Layout.MaxWidth + 1)
            .Select(length => (new string?[length], Enumerable.Range(0, length).Cast<object>().ToArray())),
    ];

    private static ChildMap Leaf(ReadOnlySpan<(string Name, Node Node)> children, Layout layout)
    {
        var (names, items) = (new string?[children.Length], new object[children.Length]);
        var (fitting, count) = (new (string, Node)[layout.Packs ? children.Length : 0], 0);
        for (var i = 0; i < children.Length; i++)
        {
            var (name, node) = children[i];
            var isPacked = layout.Packs && Pack.Fits(name, node);
            (names[i], items[i]) = isPacked ? (default(string), AllPacked[^1].Items[count]) : (name, node);
            if (isPacked) fitting[count++] = children[i];
        }
        if (count == children.Length) (names, items) = AllPacked[count];
        return new(names, items, count == 0 ? null : new(fitting.AsSpan(0, count)));
    }

    private static ChildMap Inner(ReadOnlySpan<ChildMap> pages)
    {
        var (bounds, items) = (new string?[pages.Length], new object[pages.Length]);
        for (var i = 0; i < pages.Length; i++) (bounds[i], items[i]) = (pages[i].TextAt(0), pages[i]);
        return new(bounds, items, null);
    }

    /// <summary>Copies a range of this page's items into a new page. If this page is a leaf, the znodes are
    /// repacked.</summary>
    private ChildMap Part(int from, int to, Layout layout)
    {
        if (_isInner) return new(_names[from..to], _items[from..to], null);
        var children = new (string, Node)[to - from];
        for (var i = from; i < to; i++) children[i - from] = EntryAt(i);
        return Leaf(children, layout);
    }

    /// <summary>Returns whether most of a leaf's znodes fit into a <see cref="Pack"/> but aren't packed yet. Waiting
    /// until then spreads the cost of packing over many writes.</summary>
    private bool IsWorthPacking(Layout layout)
    {
        var loose = 0;
        for (var i = 0; i < _items.Length; i++)
            if (_items[i] is Node node && Pack.Fits(_names[i], node)) loose++;
        return loose > Math.Max(_items.Length / 2, layout.Width / 8);
    }

    /// <summary>Builds a map from children that come in ascending order, and fills each page before the next.</summary>
    public sealed class Builder
    {
        private readonly List<(string Name, Node Node)> _children = [];
        private List<ChildMap> _pages = [];

        /// <summary>The child that was added last. The caller may still replace it.</summary>
        public (string Name, Node Node) Last
        {
            get => _children[^1];
            set => _children[^1] = value;
        }

        public void Add(string name, Node node, Layout layout)
        {
            if (_children.Count == layout.Width) CompleteLeaf(layout);
            _children.Add((name, node));
        }

        /// <summary>Returns the finished map. The builder can't be used afterwards.</summary>
        public ChildMap ToMap(Layout layout)
        {
            CompleteLeaf(layout);
            while (_pages.Count > 1) _pages = [.. _pages.Chunk(layout.Width).Select(pages => Inner(pages))];
            return _pages[0];
        }

        private void CompleteLeaf(Layout layout)
        {
            _pages.Add(Leaf(CollectionsMarshal.AsSpan(_children), layout));
            _children.Clear();
        }
    }
}
