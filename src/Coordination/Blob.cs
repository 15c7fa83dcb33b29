using System.Diagnostics.CodeAnalysis;

namespace Reference.Coordination;

/// <summary>Bytes that the service stores but never interprets, such as a znode's data. The bytes of a blob never
/// change.</summary>
/// <remarks>A blob may also be missing: <see cref="None"/>. As in ZooKeeper's protocol, a missing blob differs from an
/// empty one.</remarks>
[SuppressMessage("Performance", "CA1815", Justification = "Equality is by content and defined.")]
public readonly partial struct Blob : IEquatable<Blob>, IFingerprinted
{
    private readonly byte[]? _bytes;

    private Blob(byte[]? bytes) => _bytes = bytes;

    /// <summary>Stands for a missing value, which ZooKeeper's protocol sends as null.</summary>
    public static Blob None => default;

    /// <summary>Copies the bytes into a new blob.</summary>
    public static Blob Of(ReadOnlySpan<byte> bytes) => new(bytes.ToArray());

    /// <summary>Makes a blob from an array without copying the array. The caller must not change the array
    /// afterwards.</summary>
    /// <remarks>Null gives <see cref="None"/>.</remarks>
    public static Blob Wrap(byte[]? bytes) => new(bytes);

    /// <summary>Whether this blob stands for null, which is different from a blob with zero bytes.</summary>
    public bool IsNone => _bytes is null;

    public int Length => _bytes?.Length ?? 0;

    public ReadOnlySpan<byte> Span => _bytes;

    public ReadOnlyMemory<byte> Memory => _bytes;

    /// <inheritdoc/>
    public bool Equals(Blob other) => IsNone == other.IsNone && Span.SequenceEqual(other.Span);

    /// <summary>Returns whether two secrets are equal. The comparison doesn't stop at the first difference, so its
    /// duration doesn't help an attacker to guess the secret.</summary>
    public bool FixedTimeEquals(Blob other)
    {
        if (Length != other.Length) return false;
        var difference = 0;
        for (var i = 0; i < Length; i++) difference |= Span[i] ^ other.Span[i];
        return difference == 0;
    }

    /// <inheritdoc/>
    public override bool Equals([NotNullWhen(true)] object? obj) => obj is Blob other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Fingerprint.Of(this);

    public static bool operator ==(Blob left, Blob right) => left.Equals(right);

    public static bool operator !=(Blob left, Blob right) => !left.Equals(right);

    /// <inheritdoc/>
    public override string ToString() => IsNone ? "none" : $"{Length} B";
}
