using System.Reflection;
using System.Runtime.CompilerServices;

namespace Reference.Systematic.Coordination;

/// <summary>Adds up the sizes of the objects that a value keeps alive. Unlike the size of the heap, the sum doesn't
/// depend on other tests. It doesn't follow references inside structs, except for a <c>Blob</c>'s.</summary>
internal static class Retained
{
    private const int HeaderBytes = 16, LengthBytes = 8;

    public static long BytesOf(object root)
    {
        var (seen, left) = (new HashSet<object>(ReferenceEqualityComparer.Instance), new Stack<object?>([root]));
        long bytes = 0;
        while (left.TryPop(out var next))
        {
            if (next is Reference.Coordination.Blob blob) bytes += HeaderBytes + LengthBytes + blob.Length;
            else if (next is not (null or ValueType) && seen.Add(next)) bytes += HeaderBytes + Visit(next, left);
        }
        return bytes;
    }

    private static long Visit(object value, Stack<object?> left)
    {
        if (value is string text) return LengthBytes + text.Length * sizeof(char);
        if (value is Array array)
        {
            foreach (var item in array as object?[] ?? []) left.Push(item);
            return LengthBytes + array.Length * SizeOf(array.GetType().GetElementType()!);
        }
        var fields = value.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        foreach (var field in fields) left.Push(field.GetValue(value));
        return fields.Sum(field => SizeOf(field.FieldType));
    }

    private static long SizeOf(Type type) => RuntimeHelpers.SizeOf(type.TypeHandle);
}
