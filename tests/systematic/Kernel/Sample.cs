using System.Collections;
using System.Globalization;
using System.Reflection;
using ChildMap = Reference.Coordination.ChildMap;

namespace Reference.Systematic.Kernel;

/// <summary>Holds an example value for testing fingerprints (hashes of states). A sample can also create variants of
/// its value, each with one field or element changed.</summary>
/// <remarks>A sample keeps the constructor arguments of its value. Each changed value is constructed again, so that all
/// fields which depend on the arguments are computed again, too.</remarks>
public sealed class Sample
{
    private const int MaxDepth = 7;
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private static readonly NullabilityInfoContext Nullability = new();
    [ThreadStatic] private static int _subtypeIndex;

    private readonly ImmutableArray<(string Name, Sample Value)> _parts;
    private readonly Func<object?[], object?> _make;
    private readonly ImmutableArray<Func<Sample>> _alternatives;

    private Sample(
        ImmutableArray<(string Name, Sample Value)> parts, Func<object?[], object?> make,
        params ImmutableArray<Func<Sample>> others)
    {
        (_parts, _make, _alternatives) = (parts, make, others);
        Value = make([.. parts.Select(p => p.Value.Value)]);
    }

    public object? Value { get; }

    /// <summary>The fingerprint of the value, or null if the fingerprint can't be computed.</summary>
    public ulong? Hash
    {
        get
        {
            try
            {
                return Value is IFingerprinted value ? Fingerprint.Of(value) : null;
            }
            catch (Exception e) when (e is InvalidOperationException or InvalidCastException or NullReferenceException)
            {
                return null;
            }
        }
    }

    /// <summary>Returns an example value of the given type.</summary>
    /// <param name="type">The type of the value.</param>
    /// <param name="kind">Which subtype to choose for parts with an abstract type: 0 for the first subtype, 1 for the
    /// second, and so on.</param>
    public static Sample Of(Type type, int kind = 0)
    {
        _subtypeIndex = kind;
        return Of(type, null, salt: 1, depth: 0);
    }

    /// <summary>Returns variants of this sample value, each with one part changed. <c>Path</c> names the changed
    /// part.</summary>
    /// <remarks>A change is left out if the part's own fingerprint doesn't show it. The test of that part's type
    /// reports this error.</remarks>
    public IEnumerable<(string Path, Sample Changed)> Changes()
    {
        foreach (var make in _alternatives) yield return ("", make());
        for (var i = 0; i < _parts.Length; i++)
        {
            var (name, part) = _parts[i];
            foreach (var (path, changed) in part.Changes())
            {
                if (part.Hash is { } hash && hash == changed.Hash) continue;
                var dot = name.Length > 0 && path.Length > 0 ? "." : "";
                yield return ($"{name}{dot}{path}", new(_parts.SetItem(i, (name, changed)), _make));
            }
        }
    }

    private static Sample Of(Type type, NullabilityInfo? info, int salt, int depth)
    {
        if (Nullable.GetUnderlyingType(type) is { } inner)
            return depth > MaxDepth ? Null() : OrNull(Of(inner, null, salt, depth + 1));
        if (info?.ReadState != NullabilityState.Nullable || type.IsValueType) return NonNull(type, info, salt, depth);
        return depth > MaxDepth ? Null() : OrNull(NonNull(type, info, salt, depth));
    }

    private static Sample Null() => new([], _ => null);

    private static Sample OrNull(Sample sample) => new(sample._parts, sample._make, sample._alternatives.Add(Null));

    private static Sample NonNull(Type type, NullabilityInfo? info, int salt, int depth)
    {
        if (type == typeof(bool)) return Leaf(true, false);
        if (type == typeof(string)) return Leaf($"text {salt}", $"other {salt}");
        if (type.IsEnum) return Leaf([.. Enum.GetValues(type).Cast<object>()]);
        if (type.IsPrimitive)
        {
            int[] numbers = [salt % 97, 100 + (salt % 97), 250];      // each of them fits into a byte
            return Leaf([.. numbers.Select(n => Convert.ChangeType(n, type, CultureInfo.InvariantCulture))]);
        }
        if (type == typeof(object) || type == typeof(IFingerprinted))
            return NonNull(typeof(Reference.Zab.Message), null, salt, depth);
        if (type == typeof(ReadOnlyMemory<byte>))
            return new([("", Of(typeof(byte[]), null, salt, depth))], parts => (ReadOnlyMemory<byte>)(byte[])parts[0]!);
        if (type == typeof(ChildMap))
            return Leaf(ChildMap.Empty, Reference.Coordination.Tree.Initial.Find("/")!.ChildMap);
        if (typeof(Delegate).IsAssignableFrom(type)) return Null();
        if (Collection(type, info, salt, depth) is { } collection) return collection;
        return type.IsAbstract || type.IsInterface ? OneOf(type, salt, depth) : Composite(type, salt, depth);
    }

    private static Sample Leaf(params ImmutableArray<object> values) =>
        new([], _ => values[0], [.. values.Skip(1).Select(v => (Func<Sample>)(() => new([], _ => v)))]);

    /// <summary>Creates an example value of an abstract type. The value belongs to one of the subtypes.</summary>
    private static Sample OneOf(Type type, int salt, int depth)
    {
        var kinds = type.Assembly.GetTypes()
            .Where(t => !t.IsAbstract && !t.IsGenericTypeDefinition && type.IsAssignableFrom(t))
            // deep inside a value, prefer simple types
            .OrderBy(t => ConstructorOf(t)!.GetParameters().Length * (depth < 2 ? -1 : 1))
            .ThenBy(t => t.Name, StringComparer.Ordinal).ToArray();
        if (kinds.Length == 0) throw new NotSupportedException($"{type} has no subtypes");
        var chosen = kinds[depth > 3 ? 0 : _subtypeIndex % kinds.Length];
        var one = Composite(chosen, salt, depth + 1);
        if (depth > 2) return one;
        var others = kinds.Where(k => k != chosen).Select(k => (Func<Sample>)(() => Composite(k, salt, depth + 1)));
        return new(one._parts, one._make, [.. one._alternatives, .. others]);
    }

    /// <summary>Creates an example value of a type by calling its constructor. Writable properties that aren't
    /// constructor parameters get their values afterwards.</summary>
    private static Sample Composite(Type type, int salt, int depth)
    {
        if (depth > 2 * MaxDepth) throw new NotSupportedException($"{type} contains itself again and again");
        var constructor = ConstructorOf(type);
        var arguments = constructor?.GetParameters() ?? [];
        var given = arguments.Select(p => p.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var properties = type.GetProperties(Members)
            .Where(p => p.SetMethod is not null && !given.Contains(p.Name)).ToArray();
        var isEntry = type.Name == typeof(KeyValuePair<,>).Name;      // the keys of a dictionary are never null
        return new(
            [
                .. arguments.Select(p =>
                    (p.Name!, Of(p.ParameterType, isEntry ? null : Nullability.Create(p), salt, depth + 1))),
                .. properties.Select(p => (p.Name, Of(p.PropertyType, Nullability.Create(p), salt, depth + 1))),
            ],
            parts =>
            {
                var made = constructor?.Invoke(parts[..arguments.Length]) ?? Activator.CreateInstance(type)!;
                for (var i = 0; i < properties.Length; i++) properties[i].SetValue(made, parts[arguments.Length + i]);
                return made;
            });
    }

    /// <summary>Returns the constructor with the most parameters, but never the copy constructor of a record. Returns
    /// null if a struct has no constructor.</summary>
    private static ConstructorInfo? ConstructorOf(Type type) =>
        type.GetConstructors(Members).Where(c => c.GetParameters() is not [{ } only] || only.ParameterType != type)
            .MaxBy(c => c.GetParameters().Length);

    /// <summary>Creates an example collection of the given type, or returns null if the type isn't a collection. The
    /// collection has two elements, but is empty if it is nested more than <c>MaxDepth</c> levels deep.</summary>
    private static Sample? Collection(Type type, NullabilityInfo? info, int salt, int depth)
    {
        if (type.IsArray) return Elements(nameof(ArrayOf), type.GetElementType()!, null, salt, depth);
        if (!type.IsGenericType) return null;
        var generic = type.GetGenericTypeDefinition();
        var maker = generic == typeof(ImmutableArray<>) ? nameof(ImmutableArrayOf)
            : generic == typeof(Sequence<>) ? nameof(SequenceOf)
            : generic == typeof(ImmutableSortedSet<>) ? nameof(SetOf)
            : generic == typeof(ImmutableSortedDictionary<,>) ? nameof(SortedMapOf)
            : generic == typeof(ImmutableDictionary<,>) ? nameof(MapOf)
            : type.IsInterface && typeof(IEnumerable).IsAssignableFrom(type) ? nameof(ArrayOf) : null;
        if (maker is null) return null;
        return type.GetGenericArguments() is [var element]
            ? Elements(maker, element, info?.GenericTypeArguments[0], salt, depth)
            : Elements(maker, typeof(KeyValuePair<,>).MakeGenericType(type.GetGenericArguments()), null, salt, depth);
    }

    private static Sample Elements(string maker, Type element, NullabilityInfo? info, int salt, int depth)
    {
        var method = typeof(Sample).GetMethod(maker, BindingFlags.Static | BindingFlags.NonPublic)!;
        var isMap = method.GetGenericArguments().Length == 2;
        method = method.MakeGenericMethod(isMap ? element.GetGenericArguments() : [element]);
        var two = With(2);
        return new(two._parts, two._make, () => With(1), () => With(3));

        Sample With(int count)
        {
            var salts = Enumerable.Range((2 * salt) + 1, depth > MaxDepth ? 0 : count);
            var elements = salts.Select(s => ("", Of(element, info, s, depth + 1)));
            return new([.. elements], parts => method.Invoke(null, [parts]));
        }
    }

    private static T[] ArrayOf<T>(object?[] items) => [.. items.Cast<T>()];

    private static ImmutableArray<T> ImmutableArrayOf<T>(object?[] items) => [.. items.Cast<T>()];

    private static Sequence<T> SequenceOf<T>(object?[] items) => [.. items.Cast<T>()];

    private static ImmutableSortedSet<T> SetOf<T>(object?[] items) => [.. items.Cast<T>()];

    private static ImmutableSortedDictionary<TKey, TValue> SortedMapOf<TKey, TValue>(object?[] items)
        where TKey : notnull =>
        ImmutableSortedDictionary.CreateRange(items.Cast<KeyValuePair<TKey, TValue>>());

    private static ImmutableDictionary<TKey, TValue> MapOf<TKey, TValue>(object?[] items) where TKey : notnull =>
        ImmutableDictionary.CreateRange(items.Cast<KeyValuePair<TKey, TValue>>());
}
