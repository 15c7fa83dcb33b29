using System.Buffers.Binary;
using Reference.Hosting;

namespace Reference.Wire.Traces;

/// <summary>The layout of a trace file: the text <c>RFTRACE</c> and its format as a digit in base 36, followed by
/// frames.</summary>
/// <remarks>A frame begins with three big-endian 32-bit numbers: the length of its content, the same length with all
/// bits inverted, and a CRC-32C. The inverted length distinguishes a damaged length from a frame whose end is missing.
/// The CRC covers the content of this frame and of all earlier frames, so it also reveals a removed frame. The content
/// is a sequence of entries in MessagePack, each of which begins with its <see cref="EntryKind"/>.</remarks>
internal static class TraceFormat
{
    public const int HeaderBytes = 12;
    private const int InvertedLengthAt = 4, ChecksumAt = 8;

    /// <summary>The format that this build writes, and the oldest that it reads. <see cref="TraceCodec"/> lists the
    /// properties that each format adds.</summary>
    public const int Current = 20, Oldest = 3;

    public static ReadOnlySpan<byte> Magic => "RFTRACEK"u8;

    /// <summary>Returns the format that the first bytes of a file name.</summary>
    /// <exception cref="InvalidDataException">The file isn't a trace that this build can read.</exception>
    public static int Of(ReadOnlySpan<byte> magic)
    {
        if (!magic.StartsWith(Magic[..^1]) || (char)magic[^1] is not ((>= '0' and <= '9') or (>= 'A' and <= 'Z')))
            throw new InvalidDataException("this isn't a trace");
        var format = magic[^1] - (magic[^1] <= '9' ? '0' : 'A' - 10);
        return format is >= Oldest and <= Current ? format : throw new InvalidDataException(
            $"this trace has the {(format > Current ? "newer" : "older")} format {format}, and this build reads the "
            + $"formats {Oldest} to {Current}: use the build that wrote it");
    }

    /// <summary>Whether this build computes the hashes of a kind of state machine as a format did. A state that has
    /// gained a field has another hash, even if it behaves the same.</summary>
    public static bool HashesAlike(int format, string kind) => kind switch
    {
        "replica" or "coordinator" or "transactions" => format >= 19,
        "controller" => format >= 18,
        "broadcast" or "registrar" => format >= 16,
        "service" => format >= 15,
        _ => true,
    };

    /// <summary>Writes the header of one frame of a trace file. Returns the checksum of the content of all frames so
    /// far, including this one.</summary>
    public static uint WriteHeader(Span<byte> header, ReadOnlySpan<byte> content, uint previousChecksum)
    {
        var checksum = Crc32C.Of(previousChecksum, content);
        BinaryPrimitives.WriteInt32BigEndian(header, content.Length);
        BinaryPrimitives.WriteInt32BigEndian(header[InvertedLengthAt..], ~content.Length);
        BinaryPrimitives.WriteUInt32BigEndian(header[ChecksumAt..], checksum);
        return checksum;
    }

    /// <summary>Reads a frame's header. Returns false if the length in the header is damaged.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> header, out int length, out uint checksum)
    {
        length = BinaryPrimitives.ReadInt32BigEndian(header);
        checksum = BinaryPrimitives.ReadUInt32BigEndian(header[ChecksumAt..]);
        return length >= 0 && BinaryPrimitives.ReadInt32BigEndian(header[InvertedLengthAt..]) == ~length;
    }
}

/// <summary>The kinds of entries in a trace.</summary>
internal enum EntryKind
{
    /// <summary>A trace entry that records the start of a state machine, with the machine's kind, name, settings and
    /// initial state. State machines are numbered from 0, in the order in which they start.</summary>
    Start = 1,

    /// <summary>A trace entry for one step of a state machine. The entry says which state machine took the step, and
    /// with which input. It also holds a hash of the new state, a hash of the step's outputs (effects), and the type
    /// name of each output.</summary>
    Step = 2,
}
