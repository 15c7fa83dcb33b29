namespace Reference.Wire.Protocol;

public delegate V ReadValue<V>(ref WireReader reader);

public delegate void WriteValue<V>(WireWriter writer, V value);

/// <summary>Describes how values of one type are read and written in each version of an API.</summary>
/// <param name="Bytes">Returns the smallest size of a value in bytes.</param>
/// <param name="Reader">Returns the function that reads a value.</param>
/// <param name="Writer">Returns the function that writes a value.</param>
/// <param name="MayBeNull">Whether null is a valid value, unless a field says otherwise.</param>
public sealed record Kind<V>(Func<Form, int> Bytes, Func<Form, ReadValue<V>> Reader, Func<Form, WriteValue<V>> Writer,
    bool MayBeNull = false);

/// <summary>Tells how a value is encoded in one version of an API.</summary>
/// <param name="Version">The version of the API.</param>
/// <param name="Flexible">Whether lengths are compact and structures end with tagged fields (KIP-482).</param>
/// <param name="Nullable">Whether the value may be null.</param>
public readonly record struct Form(short Version, bool Flexible, bool Nullable);

/// <summary>The types of values in Kafka's protocol. <see cref="WireReader"/> describes their bytes.</summary>
public static class Kinds
{
    public static readonly Kind<bool> Bool = Fixed(1, static (ref r) => r.Boolean(), static (w, v) => w.Boolean(v));

    public static readonly Kind<sbyte> SignedByte = Fixed(1, static (ref r) => r.Int8(), static (w, v) => w.Int8(v));

    public static readonly Kind<short> Short = Fixed(2, static (ref r) => r.Int16(), static (w, v) => w.Int16(v));

    public static readonly Kind<int> Int = Fixed(4, static (ref r) => r.Int32(), static (w, v) => w.Int32(v));

    public static readonly Kind<long> Long = Fixed(8, static (ref r) => r.Int64(), static (w, v) => w.Int64(v));

    /// <summary>An error code, which takes two bytes.</summary>
    public static readonly Kind<ErrorCode> Code =
        Fixed(2, static (ref r) => (ErrorCode)r.Int16(), static (w, v) => w.Int16((short)v));

    /// <summary>A string that is never null.</summary>
    public static readonly Kind<string> Text = new(Length(2),
        form => (ref r) => r.String(form.Flexible)
            ?? throw new MalformedRequestException("a string is null where a value is required"),
        form => (w, v) => w.String(v, form.Flexible));

    /// <summary>The encoding of a string field that can be null. A null value causes an exception in protocol versions
    /// that require a string.</summary>
    public static readonly Kind<string?> NullableText = new(Length(2),
        form => (ref r) => r.String(form.Flexible)
            ?? (form.Nullable ? null
                : throw new MalformedRequestException("a string is null where a value is required")),
        form => (w, v) =>
            w.String(form.Nullable ? v
                : v ?? throw new ArgumentNullException(nameof(v), $"version {form.Version} requires a string here"),
                form.Flexible),
        MayBeNull: true);

    /// <summary>A byte array that the broker passes on without interpreting it, such as a consumer's partition
    /// assignment.</summary>
    public static readonly Kind<byte[]> Bytes = new(Length(4),
        form => (ref r) => r.Records(form.Flexible) is { IsNull: false } bytes ? bytes.Memory.ToArray()
            : throw new MalformedRequestException("a byte array is null where a value is required"),
        form => (w, v) => w.Records(new(v), form.Flexible));

    /// <summary>The type of a field that holds record batches and can be null. When such a field is read, the batches
    /// stay in the received frame and aren't copied.</summary>
    public static readonly Kind<Records> RecordBatches =
        new(Length(4), form => (ref r) => r.Records(form.Flexible), form => (w, v) => w.Records(v, form.Flexible),
            MayBeNull: true);

    /// <summary>Parses a range of API versions in which a field can be null. In all other versions, the field must have
    /// a value.</summary>
    public static Versions NullableIn(string versions) => Versions.Parse(versions);

    /// <summary>The type of a field that holds an array and is never null.</summary>
    public static Kind<V[]> Array<V>(Kind<V> element) => new(Length(4),
        form => ArrayReader(element, form with { Nullable = false })!,
        form => ArrayWriter(element, form with { Nullable = false })!);

    /// <summary>Returns the encoding of a field whose value is either an array or null.</summary>
    public static Kind<V[]?> NullableArray<V>(Kind<V> element) =>
        new(Length(4), form => ArrayReader(element, form), form => ArrayWriter(element, form), MayBeNull: true);

    /// <summary>The type of a field that holds an array of structures and is never null.</summary>
    public static Kind<T[]> Array<T>(Layout<T> layout) where T : class, new() => Array(Structure(layout));

    /// <summary>The type of a field that holds an array of structures. The array can be null in API versions that allow
    /// this.</summary>
    public static Kind<T[]?> NullableArray<T>(Layout<T> layout) where T : class, new() =>
        NullableArray(Structure(layout));

    private static Kind<T> Structure<T>(Layout<T> layout) where T : class, new() => new(
        form => layout.For(form.Version, form.Flexible).Bytes,
        form => layout.For(form.Version, form.Flexible).Read,
        form => layout.For(form.Version, form.Flexible).Write);

    private static Kind<V> Fixed<V>(int bytes, ReadValue<V> read, WriteValue<V> write) =>
        new(_ => bytes, _ => read, _ => write);

    /// <summary>Returns the minimum size of a length field, in bytes. The minimum is 1 in Kafka's flexible message
    /// versions, which encode lengths as varints.</summary>
    private static Func<Form, int> Length(int classicBytes) => form => form.Flexible ? 1 : classicBytes;

    private static ReadValue<V[]?> ArrayReader<V>(Kind<V> element, Form form)
    {
        var (read, bytes, flexible) = (element.Reader(form), element.Bytes(form), form.Flexible);
        return (ref r) =>
        {
            var count = r.Count(flexible, bytes);
            if (count < 0) return form.Nullable ? null
                : throw new MalformedRequestException("an array is null where a value is required");
            if (count == 0) return [];
            var elements = new V[count];
            for (var i = 0; i < count; i++) elements[i] = read(ref r);
            return elements;
        };
    }

    private static WriteValue<V[]?> ArrayWriter<V>(Kind<V> element, Form form)
    {
        var (write, flexible) = (element.Writer(form), form.Flexible);
        return (w, elements) =>
        {
            if (elements is null && !form.Nullable)
                throw new ArgumentNullException(nameof(elements), $"version {form.Version} requires an array here");
            w.Count(elements?.Length ?? -1, flexible);
            foreach (var element in elements ?? []) write(w, element);
        };
    }
}
