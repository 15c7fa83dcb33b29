namespace Reference.Wire.Protocol;

public delegate V ReadValue<V>(ref WireReader reader);

public delegate void WriteValue<V>(WireWriter writer, V value);

/// <summary>Describes how values of one type are read and written in each version of an API.</summary>
/// <param name="MinBytes">Returns the smallest size of a value in bytes.</param>
/// <param name="Reader">Returns the function that reads a value.</param>
/// <param name="Writer">Returns the function that writes a value.</param>
/// <param name="MayBeNull">Whether null is a valid value, unless a field says otherwise.</param>
public sealed record FieldType<V>(
    Func<FieldFormat, int> MinBytes,
    Func<FieldFormat, ReadValue<V>> Reader,
    Func<FieldFormat, WriteValue<V>> Writer,
    bool MayBeNull = false)
{
    /// <summary>The fields of a structure, or of the structures in an array.</summary>
    internal IEnumerable<Field>? Fields { get; init; }
}

/// <summary>Describes how a value is encoded in one version of an API.</summary>
/// <param name="Version">The version of the API.</param>
/// <param name="Flexible">Whether lengths are compact and structures end with tagged fields (KIP-482).</param>
/// <param name="Nullable">Whether the value may be null.</param>
public readonly record struct FieldFormat(short Version, bool Flexible, bool Nullable);

/// <summary>The types of values in Kafka's protocol. For the encoding of each type, see
/// <see cref="WireReader"/>.</summary>
public static class FieldTypes
{
    public static readonly FieldType<bool> Bool =
        Fixed(1, static (ref r) => r.Boolean(), static (w, v) => w.Boolean(v));

    public static readonly FieldType<sbyte> SignedByte =
        Fixed(1, static (ref r) => r.Int8(), static (w, v) => w.Int8(v));

    public static readonly FieldType<short> Short = Fixed(2, static (ref r) => r.Int16(), static (w, v) => w.Int16(v));

    public static readonly FieldType<int> Int = Fixed(4, static (ref r) => r.Int32(), static (w, v) => w.Int32(v));

    public static readonly FieldType<long> Long = Fixed(8, static (ref r) => r.Int64(), static (w, v) => w.Int64(v));

    /// <summary>Eight bytes in the format of IEEE 754.</summary>
    internal static readonly FieldType<double> Real = Fixed(8,
        static (ref r) => BitConverter.Int64BitsToDouble(r.Int64()),
        static (w, v) => w.Int64(BitConverter.DoubleToInt64Bits(v)));

    /// <summary>Sixteen bytes, the most significant first. All zeros mean that there is no id.</summary>
    public static readonly FieldType<Guid> Uuid = Fixed(16, static (ref r) => r.Uuid(), static (w, v) => w.Uuid(v));

    /// <summary>An error code, which takes two bytes.</summary>
    public static readonly FieldType<ErrorCode> Code =
        Fixed(2, static (ref r) => (ErrorCode)r.Int16(), static (w, v) => w.Int16((short)v));

    /// <summary>The encoding of a string field that can't be null.</summary>
    public static readonly FieldType<string> Text = new(LengthPrefixBytes(2),
        format => (ref r) => r.String(format.Flexible)
            ?? throw new MalformedRequestException("a string is null where a value is required"),
        format => (w, v) => w.String(v, format.Flexible));

    /// <summary>The encoding of a string field that can be null. A null value causes an exception in protocol versions
    /// that require a string.</summary>
    public static readonly FieldType<string?> NullableText = new(LengthPrefixBytes(2),
        format => (ref r) => r.String(format.Flexible)
            ?? (format.Nullable
                ? null
                : throw new MalformedRequestException("a string is null where a value is required")),
        format => (w, v) => w.String(
            format.Nullable
                ? v
                : v ?? throw new ArgumentNullException(nameof(v), $"version {format.Version} requires a string here"),
            format.Flexible),
        MayBeNull: true);

    /// <summary>A string that only a few late versions allow to be null, so that its member isn't nullable.</summary>
    internal static readonly FieldType<string> TextOrNull = NullableText!;

    /// <summary>A byte array that the broker passes on without interpreting it, such as a consumer's partition
    /// assignment.</summary>
    public static readonly FieldType<byte[]> Bytes = new(LengthPrefixBytes(4),
        format => (ref r) => r.Records(format.Flexible) is { IsNull: false } bytes
            ? bytes.Memory.ToArray()
            : throw new MalformedRequestException("a byte array is null where a value is required"),
        format => (w, v) => w.Records(new(v), format.Flexible));

    /// <summary>The type of a field that holds record batches and can be null. When such a field is read, the batches
    /// stay in the received frame and aren't copied.</summary>
    public static readonly FieldType<Records> RecordBatches = new(LengthPrefixBytes(4),
        format => (ref r) => r.Records(format.Flexible),
        format => (w, v) => w.Records(v, format.Flexible),
        MayBeNull: true);

    /// <summary>Parses a range of API versions in which a field can be null. In all other versions, the field must have
    /// a value.</summary>
    public static Versions NullableIn(string versions) => Versions.Parse(versions);

    /// <summary>The type of a field that holds an array and is never null.</summary>
    public static FieldType<V[]> Array<V>(FieldType<V> element) => new(LengthPrefixBytes(4),
        format => ArrayReader(element, format with { Nullable = false })!,
        format => ArrayWriter(element, format with { Nullable = false })!)
    { Fields = element.Fields };

    /// <summary>Returns the encoding of a field whose value is either an array or null.</summary>
    public static FieldType<V[]?> NullableArray<V>(FieldType<V> element) => new(LengthPrefixBytes(4),
        format => ArrayReader(element, format),
        format => ArrayWriter(element, format),
        MayBeNull: true)
    { Fields = element.Fields };

    /// <summary>The type of a field that holds an array of structures and is never null.</summary>
    public static FieldType<T[]> Array<T>(Layout<T> layout) where T : class, new() => Array(Structure(layout));

    /// <summary>The type of a field that holds an array of structures. The array can be null in API versions that allow
    /// this.</summary>
    public static FieldType<T[]?> NullableArray<T>(Layout<T> layout) where T : class, new() =>
        NullableArray(Structure(layout));

    /// <summary>The type of a tagged field that holds one structure. Null stands for a message without the
    /// field.</summary>
    public static FieldType<T?> Tagged<T>(Layout<T> layout) where T : class, new() =>
        (Structure(layout) with { MayBeNull = true })!;

    /// <summary>The type of a field that holds one structure or null. A byte before it is 1, or −1 for null.</summary>
    internal static FieldType<T?> Optional<T>(Layout<T> layout) where T : class, new() => new(_ => 1,
        format => (ref r) => r.Int8() < 0 ? null : layout.For(format.Version, format.Flexible).Read(ref r),
        format => (w, value) =>
        {
            w.Int8((sbyte)(value is null ? -1 : 1));
            if (value is not null) layout.For(format.Version, format.Flexible).Write(w, value);
        },
        MayBeNull: true)
    { Fields = layout };

    internal static FieldType<T> Structure<T>(Layout<T> layout) where T : class, new() => new(
        format => layout.For(format.Version, format.Flexible).MinBytes,
        format => layout.For(format.Version, format.Flexible).Read,
        format => layout.For(format.Version, format.Flexible).Write)
    { Fields = layout };

    private static FieldType<V> Fixed<V>(int bytes, ReadValue<V> read, WriteValue<V> write) =>
        new(_ => bytes, _ => read, _ => write);

    /// <summary>Returns a function that gives the minimum size of a length prefix, in bytes. The size is 1 in Kafka's
    /// flexible message versions, which encode lengths as varints, and <c>classicBytes</c> in all other
    /// versions.</summary>
    private static Func<FieldFormat, int> LengthPrefixBytes(int classicBytes) =>
        format => format.Flexible ? 1 : classicBytes;

    private static ReadValue<V[]?> ArrayReader<V>(FieldType<V> element, FieldFormat format)
    {
        var (read, bytes, flexible) = (element.Reader(format), element.MinBytes(format), format.Flexible);
        return (ref r) =>
        {
            var count = r.Count(flexible, bytes);
            if (count < 0 && format.Nullable) return null;
            if (count < 0) throw new MalformedRequestException("an array is null where a value is required");
            if (count == 0) return [];
            var elements = new V[count];
            for (var i = 0; i < count; i++) elements[i] = read(ref r);
            return elements;
        };
    }

    private static WriteValue<V[]?> ArrayWriter<V>(FieldType<V> element, FieldFormat format)
    {
        var (write, flexible) = (element.Writer(format), format.Flexible);
        return (w, elements) =>
        {
            if (elements is null && !format.Nullable)
                throw new ArgumentNullException(nameof(elements), $"version {format.Version} requires an array here");
            w.Count(elements?.Length ?? -1, flexible);
            foreach (var element in elements ?? []) write(w, element);
        };
    }
}
