using System.Globalization;

namespace Reference.Checking.Purity;

/// <summary>A copy of a value as a tree, by which it is compared and printed, and which shows what has changed.
/// </summary>
internal sealed class Shape
{
    private readonly object? _value;
    private readonly Layout _layout;
    private readonly Shape[] _members, _items;

    public Shape(object? value, Layout layout, Shape[] members, Shape[] items, ulong seed)
    {
        (_value, _layout, _members, _items) = (value, layout, members, items);
        var hash = new Fingerprint(seed);
        hash.Add(layout.Kind);
        if (layout.Form == Form.Atom) hash.Add(AtomText);
        if (layout.IsCollection) hash.Add(layout.ComparerOf(value!));
        var (order, identity) = (hash, new Fingerprint(0));
        if (layout.IsCollection) order.Add(value!.GetType().Name);
        if (layout.HasIdentity) identity.Add(value!.GetHashCode());
        (IsMutable, HasIdentity) = (layout.IsMutable, layout.HasIdentity);
        foreach (var part in members.Concat(items))
        {
            order.Add(part.Order);
            identity.Add(part.Identity);
            (IsMutable, HasIdentity) = (IsMutable || part.IsMutable, HasIdentity || part.HasIdentity);
        }
        foreach (var member in members) hash.Add(member.Hash);
        var hashes = Array.ConvertAll(items, item => item.Hash);
        if (layout.Form != Form.Sequence) Array.Sort(hashes);
        foreach (var item in hashes) hash.Add(item);
        (Hash, Order, Identity) = (hash.Value, order.Value, identity.Value);
    }

    /// <summary>The same for equal values.</summary>
    public ulong Hash { get; }

    /// <summary>Tells equal values apart by the classes of their collections, and the order of their items.</summary>
    public ulong Order { get; }

    /// <summary>Tells equal values apart by those of their objects that are compared by reference.</summary>
    public ulong Identity { get; }

    public bool IsMutable { get; }

    public bool HasIdentity { get; }

    /// <summary>The fields of a record or tuple, or else the whole value without a name.</summary>
    public IEnumerable<(string Name, Shape Value)> Parts =>
        _layout.Form == Form.Fields && _value!.GetType() is var type && (type.IsUsers() || Layout.IsTuple(type))
            ? _members.Select((member, at) => (_layout.Members[at].Name, member))
            : [("", this)];

    /// <summary>The name of a user's record, and empty for other values.</summary>
    public string Title =>
        _layout.Form == Form.Fields && _value!.GetType() is var type && type.IsUsers() ? type.Name.Split('`')[0] : "";

    private string? AtomText => _value is null ? null : Convert.ToString(_value, CultureInfo.InvariantCulture);

    private bool PrintsItself => _layout.Form is Form.Atom or Form.Opaque
        || (_layout.HasToString && (!_layout.ToStringListsMembers || _members.All(member => member.PrintsItself)));

    /// <summary>Returns the path to a part in which two values differ, such as <c>.Votes[1]</c>.</summary>
    public string PathTo(Shape other)
    {
        if (_layout != other._layout || _items.Length != other._items.Length) return "";
        if (_value?.GetType() is { } type && type.IsPlatform() && !_layout.IsCollection && !Layout.IsTuple(type))
            return _value is Delegate ? ClosurePathTo(other) : "";
        for (var at = 0; at < _members.Length; at++)
            if (_members[at].Hash != other._members[at].Hash)
                return $".{_layout.Members[at].Name}{_members[at].PathTo(other._members[at])}";
        for (var at = 0; at < _items.Length && _layout.Form == Form.Sequence && _members.Length == 0; at++)
            if (_items[at].Hash != other._items[at].Hash) return $"[{at}]{_items[at].PathTo(other._items[at])}";
        return "";
    }

    public override string ToString()
    {
        if (PrintsItself) return _value is null ? "null" : $"{_value}";
        var members = _members.Select((member, at) => $"{_layout.Members[at].Name} = {member}").ToList();
        var prefix = members.Count == 0 ? "" : $"{string.Join(", ", members)}: ";
        return _layout.Form switch
        {
            Form.Sequence => $"[{prefix}{string.Join(", ", _items.AsEnumerable())}]",
            Form.Set => $"{{{prefix}{string.Join(", ", Sorted(item => item))}}}",
            Form.Map => $"{{{prefix}{string.Join(", ", Sorted(Key).Select(p => $"{Key(p)}: {p._members[^1]}"))}}}",
            _ when Layout.IsTuple(_value!.GetType()) => $"({string.Join(", ", _members.AsEnumerable())})",
            _ => $"{_value!.GetType().Name.Split('`')[0]} {{ {string.Join(", ", members)} }}".Replace("{  }", "{ }"),
        };

        static Shape Key(Shape pair) => pair._members[0];
    }

    /// <summary>Names a variable that a lambda has captured.</summary>
    private string ClosurePathTo(Shape other) => _members[0]._items.Zip(other._members[0]._items)
        .Where(calls => calls.First.Hash != calls.Second.Hash)
        .Select(calls => calls.First._members[1].PathTo(calls.Second._members[1])).FirstOrDefault("");

    /// <summary>A shorter text comes first, so that whole numbers are in their order.</summary>
    private IEnumerable<Shape> Sorted(Func<Shape, Shape> key) => _items
        .OrderBy(item => key(item)._value is string ? 0 : $"{key(item)}".Length)
        .ThenBy(item => $"{key(item)}", StringComparer.Ordinal);
}
