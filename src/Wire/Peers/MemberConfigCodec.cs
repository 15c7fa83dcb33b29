using System.Buffers;
using MessagePack;
using Reference.Zab;

namespace Reference.Wire.Peers;

/// <summary>Encodes an ensemble's members in MessagePack, for messages, log records and snapshots.</summary>
/// <remarks>The values are arrays of the voters, observers, former voters and founders, whether the configuration is
/// joint, its version, its zxid, and a map from ids to addresses.</remarks>
internal static class MemberConfigCodec
{
    public static void Write(ref MessagePackWriter writer, MemberConfig members)
    {
        foreach (var ids in (ImmutableSortedSet<NodeId>[])
            [members.Voters, members.Observers, members.Former, members.Founders])
        {
            writer.WriteArrayHeader(ids.Count);
            foreach (var id in ids) writer.Write(id.Value);
        }
        writer.Write(members.IsJoint);
        writer.Write(members.Version);
        writer.Write(members.At);
        writer.WriteMapHeader(members.Addresses.Count);
        foreach (var (id, address) in members.Addresses)
        {
            writer.Write(id.Value);
            writer.Write(address);
        }
    }

    public static MemberConfig Read(ref MessagePackReader reader)
    {
        var members = new MemberConfig(ReadIds(ref reader))
        {
            Observers = ReadIds(ref reader),
            Former = ReadIds(ref reader),
            Founders = ReadIds(ref reader),
            IsJoint = reader.ReadBoolean(),
            Version = reader.ReadZxid(),
            At = reader.ReadZxid(),
        };
        var addresses = members.Addresses.ToBuilder();
        for (var left = reader.ReadMapHeader(); left > 0; left--)
            addresses[new(reader.ReadInt32())] = reader.ReadText();
        return members with { Addresses = addresses.ToImmutable() };
    }

    /// <summary>Returns the members, followed by other bytes.</summary>
    public static byte[] Pack(MemberConfig members, ReadOnlySpan<byte> rest = default)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        Write(ref writer, members);
        writer.Flush();
        return [.. bytes.WrittenSpan, .. rest];
    }

    /// <summary>Reads what <see cref="Pack"/> has returned.</summary>
    public static Payload Unpack(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        var members = Read(ref reader);
        return new(bytes[(int)reader.Consumed..].ToArray()) { Members = members };
    }

    private static ImmutableSortedSet<NodeId> ReadIds(ref MessagePackReader reader)
    {
        var ids = new NodeId[reader.ReadArrayHeader()];
        for (var i = 0; i < ids.Length; i++) ids[i] = new(reader.ReadInt32());
        return [.. ids];
    }
}
