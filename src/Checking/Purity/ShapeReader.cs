using System.Runtime.CompilerServices;

namespace Reference.Checking.Purity;

/// <summary>Copies values into <see cref="Shape"/>s.</summary>
/// <param name="code">Is shown each object, because the user's code may call its methods.</param>
/// <param name="isStrict">Whether the values are states or messages, of which every part must be readable. Otherwise
/// they are surroundings, in which a log or a lock is left out, and a shared object is read once.</param>
internal sealed class ShapeReader(UserCode? code, ulong seed, bool isStrict)
{
    private const int MostItems = 1_000_000;
    private static readonly Layout Text = Layout.Of(typeof(string)), Nothing = Layout.Of(typeof(DBNull));

    private readonly Dictionary<object, int> _entered = new(ReferenceEqualityComparer.Instance);
    private readonly List<string> _path = [];

    public Shape Read(object? value, string name)
    {
        _path.Add(name);
        var shape = Read(value);
        _path.RemoveAt(_path.Count - 1);
        return shape;
    }

    private Shape Read(object? value)
    {
        if (value is null) return new(null, Nothing, [], [], seed);
        var layout = Layout.Of(value.GetType());
        if (layout.Form == Form.Atom) return new(value, layout, [], [], seed);
        if (layout.Form == Form.Opaque) return !isStrict ? Mark("(unknown)") : throw Refusal(
            $"is a {value.GetType().Name}, whose value can't be read. Use numbers, strings, records and collections");
        if (layout.IsDefault(value)) return Mark("default");
        if (code is not null && value == Random.Shared) throw Refusal($"is Random.Shared. {UserCode.Advice}");
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw Refusal("is nested too deeply");
        if (!_entered.TryAdd(value, _path.Count))
            return Mark(_path.Count - _entered[value] is > 1 and var up && isStrict ? $"(cycle of {up})" : "(cycle)");

        code?.Meet(value);
        var members = new Shape[layout.Members.Count];
        for (var at = 0; at < members.Length; at++)
            members[at] = Read(layout.Members[at].Read(value), layout.Members[at].Name);
        var items = layout.IsCollection ? ReadItems(value) : [];
        if (isStrict) _entered.Remove(value);
        return new(value, layout, members, items, seed);
    }

    private Shape[] ReadItems(object collection)
    {
        List<Shape> items = [];
        foreach (var item in Layout.ItemsOf(collection))
        {
            if (items.Count == MostItems) return isStrict ? throw Refusal("has too many items") : [.. items];
            items.Add(Read(item, "[…]"));
        }
        return [.. items];
    }

    private Shape Mark(string text) => new(text, Text, [], [], ~seed);

    private RefusalException Refusal(string reason) =>
        new($"{string.Join('.', _path.Take(20)).Replace(".[", "[")} {reason.TrimEnd('.')}.");
}
