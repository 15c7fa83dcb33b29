using System.Buffers.Binary;

namespace Reference.Replication;

/// <summary>The id of a topic (KIP-516). A topic that is deleted and created again gets another id.</summary>
/// <remarks>The text form is Kafka's: the 16 bytes in URL-safe Base64, without padding.</remarks>
public readonly partial record struct TopicUuid(long High, long Low) : IFingerprinted
{
    /// <summary>
    /// Means that the topic id is unknown, for example because the controller runs a release without topic ids.
    /// </summary>
    public static readonly TopicUuid None;

    private const long VersionBits = 0xf000, DerivedVersion = 0x8000;

    /// <summary>Whether the id comes from <see cref="Derive"/>. Kafka's ids are random.</summary>
    public bool IsDerived => (High & VersionBits) == DerivedVersion;

    /// <summary>Computes a topic's id from the creation of its znode. Every controller thus finds the same id, even
    /// after a controller of an older release has rewritten the znode without it.</summary>
    /// <remarks>The czxid makes the id unique in its cluster, and the time tells clusters apart. The first bit is 0,
    /// because Kafka's tools would take an id that begins with a dash for an option.</remarks>
    public static TopicUuid Derive(string topic, long czxid, long createdMs)
    {
        const long Odd = 0x100000001b3;
        var mixed = topic.Aggregate(createdMs * Odd, (hash, letter) => (hash ^ letter) * Odd);
        return new((mixed & long.MaxValue & ~VersionBits) | DerivedVersion, czxid | long.MinValue);
    }

    /// <summary>Parses the Base64 form of a topic id, or returns null if it is malformed.</summary>
    public static TopicUuid? Parse(string text)
    {
        Span<byte> bytes = stackalloc byte[16];
        var base64 = text.Replace('-', '+').Replace('_', '/') + "==";
        if (!Convert.TryFromBase64String(base64, bytes, out var length) || length != bytes.Length) return null;
        return new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[8..]));
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(bytes, High);
        BinaryPrimitives.WriteInt64BigEndian(bytes[8..], Low);
        return Convert.ToBase64String(bytes.ToArray()).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }
}
