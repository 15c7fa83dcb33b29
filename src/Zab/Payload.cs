namespace Reference.Zab;

/// <summary>The bytes of a transaction or of a snapshot. ZAB copies these bytes, but never interprets them.</summary>
/// <remarks>The bytes must not change after the payload was created.</remarks>
public sealed partial class Payload : IEquatable<Payload>, IFingerprinted
{
    public static readonly Payload Empty = new(ReadOnlyMemory<byte>.Empty);

    public Payload(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>For a reconfig transaction, the new configuration. For a snapshot, the configuration at the snapshot's
    /// zxid. Null for other transactions, and for snapshots from before the first reconfig.</summary>
    public MemberConfig? Members { get; init; }

    /// <inheritdoc/>
    public bool Equals(Payload? other) => ReferenceEquals(this, other)
        || (other is not null && Bytes.Span.SequenceEqual(other.Bytes.Span) && Members == other.Members);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Payload);

    /// <inheritdoc/>
    public override int GetHashCode() => Fingerprint.Of(this).GetHashCode();

    /// <summary>Returns the payload's size as text. The content isn't shown, because it is opaque to ZAB.</summary>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Bytes.Length} B");
}
