namespace Reference.Wire.Protocol;

/// <summary>The header of every request. It contains a correlation id, which the broker repeats in the
/// response.</summary>
/// <remarks>The bytes are the key (int16), the version (int16), the correlation id (int32) and the client's name (a
/// nullable string, never compact). In flexible versions, tagged fields follow.</remarks>
public readonly record struct RequestHeader(ApiKey Key, short Version, int CorrelationId, string? ClientId)
{
    /// <summary>Reads the header of a request up to its tagged fields. Only some versions of an API have tagged fields
    /// in the header.</summary>
    public static RequestHeader Read(ref WireReader reader) =>
        new((ApiKey)reader.Int16(), reader.Int16(), reader.Int32(), reader.String(compact: false));

    /// <summary>Writes the header of a request. In flexible versions, the header ends with an empty list of tagged
    /// fields.</summary>
    public void Write(WireWriter writer, bool flexible)
    {
        writer.Int16((short)Key);
        writer.Int16(Version);
        writer.Int32(CorrelationId);
        writer.String(ClientId, compact: false);
        if (flexible) writer.UnsignedVarint(0);
    }

    /// <summary>Skips the tagged fields at the end of a header.</summary>
    public static void SkipTags(ref WireReader reader)
    {
        for (var left = reader.UnsignedVarint(); left > 0; left--)
        {
            reader.UnsignedVarint();
            var size = reader.UnsignedVarint();
            if (size > reader.Remaining)
                throw new MalformedRequestException(
                    $"a tagged field of the header has {size} bytes, but only {reader.Remaining} are left");
            reader.Slice((int)size);
        }
    }
}
