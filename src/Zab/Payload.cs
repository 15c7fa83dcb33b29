namespace Reference.Zab;

/// <summary>The bytes of a transaction or of a snapshot. ZAB copies these bytes, but never interprets them.</summary>
/// <remarks>The bytes must not change after the payload was created.</remarks>
public sealed partial class Payload : IEquatable<Payload>, IFingerprinted
{
    public static readonly Payload Empty = new(ReadOnlyMemory<byte>.Empty);

    public Payload(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <inheritdoc/>
    public bool Equals(Payload? other) =>
        other is not null && (ReferenceEquals(this, other) || Bytes.Span.SequenceEqual(other.Bytes.Span));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Payload);

    /// <inheritdoc/>
    public override int GetHashCode() => Fingerprint.Of(this).GetHashCode();

    /// <summary>Returns the payload's size as text. The content isn't shown, because it is opaque to ZAB.</summary>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Bytes.Length} B");
}
