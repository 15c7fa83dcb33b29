using System.Collections;
using System.Runtime.CompilerServices;

namespace Reference.Wire.Protocol;

/// <summary>Returns a reference to one field of a message, through which the field is read and written.</summary>
public delegate ref V FieldRef<in T, V>(T message);

/// <summary>A field of a structure, with the API versions that contain the field.</summary>
/// <param name="Name">The name of the C# member that holds the value.</param>
/// <param name="Versions">The versions that contain the field.</param>
/// <param name="NullableVersions">The versions in which the field may be null.</param>
/// <param name="Tag">The number of a tagged field, or −1 for an ordinary field.</param>
/// <param name="Codec">Creates the codec of the field for one version.</param>
/// <remarks>This type and <see cref="FieldCodec"/> deliberately aren't generic. If they had the message type as a type
/// argument, the native compiler would generate 24,000 more types.</remarks>
public sealed record Field(string Name, Versions Versions, Versions NullableVersions, int Tag,
    Func<FieldFormat, FieldCodec> Codec)
{
    /// <inheritdoc cref="FieldType{V}.Fields"/>
    internal IEnumerable<Field>? Fields { get; init; }

    internal FieldCodec For(short version, bool flexible) =>
        Codec(new(version, flexible, NullableVersions.Contains(version)));
}

/// <summary>Reads and writes one field of a structure in one version of an API.</summary>
public abstract class FieldCodec
{
    public abstract void Read(ref WireReader reader, object message);
    public abstract void Write(WireWriter writer, object message);
    public abstract bool IsDefault(object message, object defaults);
    public abstract int MinBytes { get; }
    internal virtual object? ValueIn(object message) => throw new NotSupportedException();
}

/// <summary>Lists the fields of a structure in Kafka's protocol, in the order in which they are sent. One list covers
/// all versions of the structure.</summary>
/// <remarks>A field that a version doesn't contain keeps its default value.</remarks>
public sealed class Layout<T> : IEnumerable<Field> where T : class, new()
{
    private readonly List<Field> _fields = [];
    private readonly Dictionary<(short, bool), Codec<T>> _codecs = [];

    /// <summary>Adds a field to the message layout. The parameter <c>versions</c> says which API versions have the
    /// field. The default is all versions.</summary>
    public void Add<V>(FieldType<V> type, FieldRef<T, V> fieldRef, string versions = "0+",
        [CallerArgumentExpression(nameof(fieldRef))] string name = "") =>
        Add(type, fieldRef, versions, type.MayBeNull ? Versions.Parse(versions) : Versions.None, -1, name);

    /// <summary>Adds a field that can be null in some versions of the API, but not in all.</summary>
    public void Add<V>(FieldType<V> type, FieldRef<T, V> fieldRef, string versions, Versions nullable,
        [CallerArgumentExpression(nameof(fieldRef))] string name = "") =>
        Add(type, fieldRef, versions, nullable, -1, name);

    /// <summary>Adds a tagged field. A message leaves out the field if the field has its default value.</summary>
    public void Add<V>(FieldType<V> type, FieldRef<T, V> fieldRef, string versions, int tag,
        [CallerArgumentExpression(nameof(fieldRef))] string name = "") =>
        Add(type, fieldRef, versions, type.MayBeNull ? Versions.Parse(versions) : Versions.None, tag, name);

    private void Add<V>(FieldType<V> type, FieldRef<T, V> fieldRef, string versions, Versions nullable, int tag,
        string name)
    {
        _fields.Add(new(name[(name.LastIndexOf('.') + 1)..], Versions.Parse(versions), nullable, tag,
            format => new FieldRefCodec<V>(fieldRef, type.Reader(format), type.Writer(format), type.MinBytes(format)))
        {
            Fields = type.Fields,
        });
        if (_fields[^1].Name == "ThrottleTimeMs") ThrottleTime = fieldRef as FieldRef<T, int>;
    }

    /// <summary>The field in which a response tells its client to wait, or null if there is none.</summary>
    internal FieldRef<T, int>? ThrottleTime { get; private set; }

    /// <summary>Returns the codec for one version of an API.</summary>
    public Codec<T> For(short version, bool flexible)
    {
        lock (_codecs)
        {
            if (_codecs.TryGetValue((version, flexible), out var codec)) return codec;
            var present = _fields.Where(f => f.Versions.Contains(version)).ToArray();
            return _codecs[(version, flexible)] = new(
                [.. present.Where(f => f.Tag < 0).Select(f => f.For(version, flexible))],
                [.. present.Where(f => f.Tag >= 0 && flexible).OrderBy(f => f.Tag)
                    .Select(f => (f.Tag, f.For(version, flexible)))],
                flexible);
        }
    }

    /// <inheritdoc/>
    public IEnumerator<Field> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private sealed class FieldRefCodec<V>(FieldRef<T, V> fieldRef, ReadValue<V> read, WriteValue<V> write, int bytes)
        : FieldCodec
    {
        public override int MinBytes => bytes;
        public override void Read(ref WireReader reader, object message) => fieldRef((T)message) = read(ref reader);
        public override void Write(WireWriter writer, object message) => write(writer, fieldRef((T)message));
        internal override object? ValueIn(object message) => fieldRef((T)message);
        public override bool IsDefault(object message, object defaults) =>
            (fieldRef((T)message), fieldRef((T)defaults)) switch
            {
                (Array { Length: 0 }, Array { Length: 0 }) => true,
                var (actual, initial) => EqualityComparer<V>.Default.Equals(actual, initial),
            };
    }
}

/// <summary>Encodes and decodes values of type <c>T</c> in Kafka's protocol. Each codec handles a single API
/// version.</summary>
public sealed class Codec<T> where T : class, new()
{
    private readonly FieldCodec[] _fields;
    private readonly (int Tag, FieldCodec Codec)[] _tagged;
    private readonly bool _flexible;
    private readonly T _defaults = new();

    internal Codec(FieldCodec[] fields, (int, FieldCodec)[] tagged, bool flexible)
    {
        _fields = fields;
        _tagged = tagged;
        _flexible = flexible;
        MinBytes = fields.Sum(f => f.MinBytes) + (flexible ? 1 : 0);
    }

    /// <summary>The minimum number of bytes that this structure takes when it is encoded.</summary>
    internal int MinBytes { get; }

    /// <summary>Reads one structure.</summary>
    /// <exception cref="MalformedRequestException">The bytes aren't a valid structure in this version.</exception>
    public T Read(ref WireReader reader)
    {
        var message = new T();
        foreach (var field in _fields) field.Read(ref reader, message);
        if (_flexible) ReadTags(ref reader, message);
        return message;
    }

    public void Write(WireWriter writer, T message)
    {
        foreach (var field in _fields) field.Write(writer, message);
        if (_flexible) WriteTags(writer, message);
    }

    /// <summary>Reads the number of tagged fields, and then the tag, size and value of each field. Unknown fields are
    /// skipped.</summary>
    /// <remarks>The tags must be in increasing order.</remarks>
    private void ReadTags(ref WireReader reader, T message)
    {
        var last = -1L;
        for (var left = reader.UnsignedVarint(); left > 0; left--)
        {
            var tag = reader.UnsignedVarint();
            if (tag <= last)
                throw new MalformedRequestException($"the tagged field {tag} comes after {last}; tags must rise");
            last = tag;
            var size = reader.UnsignedVarint();
            if (size > reader.Remaining)
                throw new MalformedRequestException(
                    $"a tagged field has {size} bytes, but only {reader.Remaining} are left");
            var field = reader.Slice((int)size);
            foreach (var known in _tagged)
            {
                if (known.Tag != tag) continue;
                known.Codec.Read(ref field, message);
                field.ExpectEnd();
            }
        }
    }

    private void WriteTags(WireWriter writer, T message)
    {
        uint count = 0;
        foreach (var (_, codec) in _tagged) count += codec.IsDefault(message, _defaults) ? 0u : 1u;
        writer.UnsignedVarint(count);
        if (count == 0) return;
        using var scratch = new WireWriter();
        foreach (var (tag, codec) in _tagged)
        {
            if (codec.IsDefault(message, _defaults)) continue;
            scratch.Clear();
            codec.Write(scratch, message);
            var bytes = scratch.ToArray();
            writer.UnsignedVarint((uint)tag);
            writer.UnsignedVarint((uint)bytes.Length);
            writer.Raw(bytes);
        }
    }
}
