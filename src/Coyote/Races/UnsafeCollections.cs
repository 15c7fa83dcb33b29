using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Races;

/// <summary>Marks a replacement for a type of .NET that isn't thread-safe.</summary>
internal interface INotThreadSafe;

/// <summary>The mutable types of .NET that only one task at a time may change.</summary>
internal static class UnsafeCollections
{
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, (bool IsUnsafe, FieldInfo? Source)> Known = new();

    public static bool Include(string? space, string name) => (space, name.Split('`')[0]) is
        ("System.Collections.Generic", "List" or "Dictionary" or "HashSet" or "Queue" or "Stack" or "LinkedList"
            or "SortedDictionary" or "SortedList" or "SortedSet" or "PriorityQueue" or "OrderedDictionary")
        or ("System.Collections", "ArrayList" or "Hashtable" or "Queue" or "Stack" or "SortedList" or "BitArray")
        or ("System.Collections.ObjectModel", "Collection" or "ObservableCollection")
        or ("System.Collections.Specialized", "NameValueCollection" or "OrderedDictionary" or "StringCollection")
        or ("System.Text", "StringBuilder")
        or ("System", "Random");

    public static bool IsBuilder(string? space, string name) =>
        (space, name) is ("System.Collections.Immutable", "Builder");

    /// <summary>Returns the unsafe collection that an object is or shows, or null.</summary>
    public static object? Behind(object? target)
    {
        while (target is not null)
        {
            var (isUnsafe, source) = Known.GetOrAdd(target.GetType(), static type => (IsUnsafe(type), SourceOf(type)));
            if (isUnsafe) return target;
            target = source?.GetValue(target);
        }
        return null;
    }

    /// <summary>Returns the <c>ConcurrentDictionary</c> that an object is or wraps, or null.</summary>
    public static object? ConcurrentBehind(object target)
    {
        for (var type = target.GetType(); type is not null; type = type.BaseType)
        {
            if (type.Name == "ConcurrentDictionary`2") return target;
            if (type.Name == "ReadOnlyDictionary`2" && SourceOf(type)?.GetValue(target) is { } inner)
                return ConcurrentBehind(inner);
        }
        return null;
    }

    /// <summary>A subclass that overrides a method may take a lock there.</summary>
    private static bool IsUnsafe(Type type) => (!type.IsNested && Include(type.Namespace, type.Name))
        || IsBuilder(type.Namespace, type.Name) || type.IsAssignableTo(typeof(INotThreadSafe))
        || type == typeof(MemoryStream) || type == typeof(StringWriter) || type == typeof(StreamWriter)
        || (type.BaseType is { } parent && IsUnsafe(parent) && !type.GetMethods(Own).Any(method =>
            method.GetBaseDefinition().DeclaringType is var first && first != type && first != typeof(object)));

    private static FieldInfo? SourceOf(Type type) => type.IsAssignableTo(typeof(IEnumerable))
        && type.Namespace is "System.Linq" or "System.Collections.Generic" or "System.Collections.ObjectModel"
            ? type.GetFields(Own).FirstOrDefault(field => DotNetInternals.SourcesOfViews.Contains(field.Name))
                ?? SourceOf(type.BaseType!)
            : null;
}
