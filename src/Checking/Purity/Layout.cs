using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;

namespace Reference.Checking.Purity;

/// <summary>What makes up a value. An <c>Atom</c> is its text, and nothing is known of an <c>Opaque</c> one.</summary>
internal enum Form { Atom, Fields, Sequence, Set, Map, Opaque }

/// <summary>How to read the values of one type.</summary>
/// <remarks>The platform's collections are read by their items, because their fields also tell how they came about.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Reason)]
internal sealed class Layout
{
    public const string Reason = "Only the types of users are read, and a native program of theirs is refused.";

    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private static readonly ConcurrentDictionary<Type, Layout> Known = new();
    private static readonly string[] Sets = ["ISet`1", "IReadOnlySet`1", "IImmutableSet`1"];
    private static readonly string[] Maps = ["IDictionary`2", "IReadOnlyDictionary`2", "IDictionary"];
    private static readonly string[] Boxes = ["Lazy`1", "ThreadLocal`1", "AsyncLocal`1", "StrongBox`1"];

    private readonly PropertyInfo? _comparer;
    private readonly object? _default;

    private Layout(Type type)
    {
        var core = Lineage(type).First(t => t.IsPlatform() || t.IsArray || IsMadeByCompiler(t) || IsSequence(t));
        var interfaces = core.GetInterfaces();
        Form = FormOf(type, core, [.. interfaces.Select(each => each.Name)]);
        var ownTypes = Lineage(type).TakeWhile(t => t != core || (Form == Form.Fields && !Boxes.Contains(core.Name)));
        Members = Form is Form.Atom or Form.Opaque ? []
            : [.. PropertiesOf(core), .. ownTypes.Reverse().SelectMany(FieldsOf)];
        if (!IsCollection)
        {
            Kind = type.ToString();
            HasIdentity = Form == Form.Fields && !type.IsValueType && !Overrides(type, nameof(GetHashCode));

            // A struct in a box can be changed through any of its interfaces.
            var isShared = !type.IsValueType || (type.IsUsers() && type.GetInterfaces().Length > 0);
            IsMutable = core == typeof(StringBuilder) || isShared && Members.Any(member => member.CanChange);
        }
        else
        {
            var item = interfaces.FirstOrDefault(each => each.Name == "IEnumerable`1")?.GenericTypeArguments[0];
            Kind = core == type && item is not null ? $"{Form} of {item}" : type.ToString();
            HasIdentity = true;
            IsMutable = core.Name == "Builder" || !IsSequence(core)
                && core.Namespace is not ("System.Collections.Immutable" or "System.Collections.Frozen");
            _comparer = core.GetProperty("Comparer") ?? core.GetProperty("KeyComparer");
            _default = core.Name is "ImmutableArray`1" or "ArraySegment`1"
                ? RuntimeHelpers.GetUninitializedObject(type)
                : null;
        }
        var printer = type.GetMethod(nameof(ToString), Type.EmptyTypes)!;
        HasToString = Overrides(type, nameof(ToString)) && !(IsCollection && printer.DeclaringType!.IsPlatform());
        ToStringListsMembers = printer.IsDefined(typeof(CompilerGeneratedAttribute)) || IsTuple(type)
            || type.IsDefined(typeof(CompilerGeneratedAttribute));
    }

    /// <summary>A field, or a property that stands for the fields of a type of the platform.</summary>
    public sealed record Member(string Name, Func<object, object?> Read, bool CanChange);

    public Form Form { get; }

    /// <summary>Values of different kinds differ. An array and a list of the same items are of one kind.</summary>
    public string Kind { get; }

    public IReadOnlyList<Member> Members { get; }

    /// <summary>Whether a value can change, apart from its members and items.</summary>
    public bool IsMutable { get; }

    /// <summary>Whether <c>Equals</c> tells apart two objects that have the same value.</summary>
    public bool HasIdentity { get; }

    public bool HasToString { get; }

    /// <summary>Whether <c>ToString</c> is only as good as those of the members.</summary>
    public bool ToStringListsMembers { get; }

    public bool IsCollection => Form is Form.Sequence or Form.Set or Form.Map;

    public static Layout Of(Type type) => Known.GetOrAdd(type, static type => new(type));

    public static bool IsTuple(Type type) => type.IsAssignableTo(typeof(ITuple)) || type.Name == "KeyValuePair`2";

    /// <summary>Returns a field's name as its author wrote it, such as that of its property.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', not '>', ..]
        ? field.Name[1..field.Name.IndexOf('>', StringComparison.Ordinal)]
        : field.Name;

    /// <summary>Whether neither the field, nor its property or parameter, is marked as no part of the state.</summary>
    public static bool Counts(FieldInfo field)
    {
        var (owner, name) = (field.DeclaringType!, NameOf(field));
        IEnumerable<ICustomAttributeProvider> marked =
        [
            field,
            .. owner.GetProperties(Instance | BindingFlags.Static).Where(property => property.Name == name),
            .. owner.GetConstructors(Instance).SelectMany(c => c.GetParameters()).Where(p => p.Name == name),
        ];
        return !marked.SelectMany(each => each.GetCustomAttributes(typeof(NotInFingerprintAttribute), false))
            .Any(mark => mark is NotInFingerprintAttribute { Part: null });
    }

    /// <summary>Whether the value is a struct that can't be enumerated, because it was never constructed.</summary>
    public bool IsDefault(object value) => _default is not null && _default.Equals(value);

    public string? ComparerOf(object collection) => _comparer?.GetValue(collection)?.GetType().Name;

    public static IEnumerable ItemsOf(object collection) => (IEnumerable)(collection as IEnumerable
        ?? collection.GetType().GetProperty("UnorderedItems")?.GetValue(collection)
        ?? collection.GetType().GetMethod("ToArray")!.Invoke(collection, null)!);

    private static Form FormOf(Type type, Type core, string[] interfaces)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || type == typeof(decimal)) return Form.Atom;
        if (core == typeof(StringBuilder) || core.IsAssignableTo(typeof(MemberInfo))) return Form.Atom;
        if (core.Name is "OrderedDictionary`2" or "OrderedDictionary") return Form.Sequence;
        if (interfaces.Intersect(Maps).Any()) return Form.Map;
        if (interfaces.Intersect(Sets).Any() || core.Name is "PriorityQueue`2" or "ConcurrentBag`1") return Form.Set;
        if (interfaces.Contains("IEnumerable") || core.Name is "Memory`1" or "ReadOnlyMemory`1") return Form.Sequence;

        // Reflection sees only the first element of these.
        if (type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute)))
            return Form.Opaque;
        if (type.IsValueType || core == typeof(object) && type != core || IsTuple(core)) return Form.Fields;
        if (Boxes.Contains(core.Name) || type.IsAssignableTo(typeof(Delegate))) return Form.Fields;
        if (core == typeof(Random) || core.DeclaringType == typeof(Random)) return Form.Fields;
        return type == core && Overrides(type, nameof(GetHashCode)) && Overrides(type, nameof(ToString))
            ? Form.Atom
            : Form.Opaque;
    }

    private static IEnumerable<Member> PropertiesOf(Type core)
    {
        if (core.IsAssignableTo(typeof(Delegate)))
        {
            yield return new("Calls", value => ((Delegate)value).GetInvocationList()
                .Select(call => ($"{call.Method.DeclaringType}.{call.Method}", call.Target)).ToImmutableArray(), false);
        }
        if (core.IsArray && core.GetArrayRank() > 1)
        {
            yield return new("Lengths", value =>
                Enumerable.Range(0, core.GetArrayRank()).Select(((Array)value).GetLength).ToImmutableArray(), false);
        }
        if (core.GetInterface("IGrouping`2")?.GetProperty("Key") is { } key)
            yield return new("Key", key.GetValue, false);
        if (core.Name == "StrongBox`1") yield return new("Value", box => ((IStrongBox)box).Value, true);
        else if (Boxes.Contains(core.Name)) yield return new("Value", core.GetProperty("Value")!.GetValue, true);
    }

    private static IEnumerable<Member> FieldsOf(Type type) => type.IsAssignableTo(typeof(Delegate)) ? []
        : type.GetFields(Instance | BindingFlags.DeclaredOnly).Where(Counts)
            .Select(field => new Member(NameOf(field), field.GetValue, !field.IsInitOnly));

    /// <summary>The compiler makes such types for iterators and for collection expressions.</summary>
    private static bool IsMadeByCompiler(Type type) =>
        type.Name.StartsWith('<') && type.IsAssignableTo(typeof(IEnumerable));

    private static bool IsSequence(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Sequence<>);

    private static bool Overrides(Type type, string method) =>
        type.GetMethod(method, Type.EmptyTypes)!.DeclaringType is var owner
        && owner != typeof(object) && owner != typeof(ValueType);

    private static IEnumerable<Type> Lineage(Type type) =>
        type.BaseType is { } parent ? [type, .. Lineage(parent)] : [type];
}
