using Reference.Hosting;

namespace Reference.Wire.Protocol;

/// <summary>A field of a Kafka message that contains record batches. The field doesn't copy the batches, but only
/// points to them in memory or in a file.</summary>
/// <remarks>On the wire, the batches follow their total length. <c>default(Records)</c> stands for a null
/// field.</remarks>
public readonly struct Records
{
    private readonly bool _present;

    /// <summary>Refers to record batches in memory. The memory must not change until the message has been sent or
    /// disposed.</summary>
    public Records(ReadOnlyMemory<byte> memory)
    {
        Memory = memory;
        Length = memory.Length;
        _present = true;
    }

    /// <summary>Refers to record batches in a file. Don't close the file or change the batches until the Kafka message
    /// that contains them has been sent.</summary>
    public Records(IFile file, long offset, int length)
    {
        File = file;
        FileOffset = offset;
        Length = length;
        _present = true;
    }

    /// <summary>An empty list of batches. The response to Fetch contains this value if there is nothing to
    /// read.</summary>
    public static Records Empty { get; } = new(ReadOnlyMemory<byte>.Empty);

    public bool IsNull => !_present;

    /// <summary>The bytes of the record batches. Empty if the batches are in a file instead of in memory.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>The file that holds the batches, or null if they are in memory.</summary>
    public IFile? File { get; }

    /// <summary>The position in <see cref="File"/> at which the batches begin.</summary>
    public long FileOffset { get; }

    /// <summary>The size of the batches in bytes.</summary>
    public int Length { get; }

    /// <inheritdoc/>
    public override string ToString() => IsNull ? "null" : $"{Length} bytes";
}
