using System.Buffers;
using MessagePack;
using Reference.Coordination;

namespace Reference.Wire.Peers;

/// <summary>Encodes all znodes and sessions in MessagePack. The server can serve clients during the encoding, because
/// the encoded state is immutable.</summary>
/// <remarks>A snapshot consists of the last zxid, the sessions, and the znodes.
/// Each parent comes before its children.</remarks>
public static class SnapshotCodec
{
    private const int PartBytes = 64 * 1024;

    /// <summary>Encodes a snapshot in several parts. The memory of each part is reused for the next part.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Parts(ServiceState state)
    {
        var buffer = new ArrayBufferWriter<byte>(PartBytes);
        WriteHead(buffer, state);
        for (var walk = new TreeWalk("/", state.Tree.Find("/")!); FillPart(buffer, walk); buffer.ResetWrittenCount())
            yield return buffer.WrittenMemory;
        yield return buffer.WrittenMemory;
    }

    /// <exception cref="MessagePackSerializationException">The bytes aren't a snapshot.</exception>
    public static ServiceState Read(ReadOnlyMemory<byte> bytes) => Read(bytes, []);

    /// <summary>Reads a snapshot that is cut into parts at any places. A part's memory may be reused for the
    /// next.</summary>
    internal static ServiceState ReadParts(IEnumerable<ReadOnlyMemory<byte>> parts) => Read(default, parts);

    private static ServiceState Read(ReadOnlyMemory<byte> start, IEnumerable<ReadOnlyMemory<byte>> parts)
    {
        using var rest = parts.GetEnumerator();
        var source = new SnapshotSource(start, rest);
        var lastZxid = source.Next((ref reader) => reader.ReadInt64());
        var sessions = ReadList(source, ReadSession).ToList();
        Dictionary<AclList, AclList> lists = [];
        return ServiceState.Restore(ReadList(source, (ref reader) => ReadNode(ref reader, lists)), sessions, lastZxid);
    }

    private static IEnumerable<T> ReadList<T>(SnapshotSource source, SnapshotSource.Reading<T> read)
    {
        // ReadArrayHeader would insist that the whole list is in memory.
        var count = source.Next((ref reader) =>
            reader.TryReadArrayHeader(out var length) ? length : throw new EndOfStreamException());
        for (var i = 0; i < count; i++) yield return source.Next(read);
    }

    private static KeyValuePair<SessionId, Session> ReadSession(ref MessagePackReader reader) =>
        new(reader.ReadSessionId(), new(reader.ReadInt32(), reader.ReadBlob()));

    private static void WriteHead(IBufferWriter<byte> buffer, ServiceState state)
    {
        var writer = new MessagePackWriter(buffer);
        writer.Write(state.LastZxid);
        writer.WriteArrayHeader(state.Sessions.Count);
        foreach (var (id, session) in state.Sessions)
        {
            writer.Write(id.Value);
            writer.Write(session.TimeoutMs);
            writer.Write(session.Password);
        }
        writer.WriteArrayHeader(state.Tree.Count);
        var root = state.Tree.Find("/")!;
        WriteNode(ref writer, "/", root, root.Data.Span);
        writer.Flush();
    }

    /// <summary>Adds znodes to a part, and returns whether it is full.</summary>
    private static bool FillPart(ArrayBufferWriter<byte> buffer, TreeWalk walk)
    {
        while (buffer.WrittenCount < PartBytes && walk.MoveNext())
        {
            var writer = new MessagePackWriter(buffer);
            WriteNode(ref writer, walk.Path, walk.Peek(out var data), data);
            writer.Flush();
        }
        return buffer.WrittenCount >= PartBytes;
    }

    private static void WriteNode(ref MessagePackWriter writer, ReadOnlySpan<char> path, Node node,
        ReadOnlySpan<byte> data)
    {
        writer.Write(path);
        if (node.Data.IsNone) writer.WriteNil();
        else writer.Write(data);
        writer.Write(node.Acl);
        writer.Write(node.Czxid);
        writer.Write(node.Mzxid);
        writer.Write(node.Pzxid);
        writer.Write(node.CtimeMs);
        writer.Write(node.MtimeMs);
        writer.Write(node.Version);
        writer.Write(node.Aversion);
        writer.Write(node.Creations);
        writer.Write(node.EphemeralOwner);
    }

    private static KeyValuePair<string, Node> ReadNode(ref MessagePackReader reader, Dictionary<AclList, AclList> lists)
    {
        var path = reader.ReadText();
        var data = reader.ReadBlob();
        var acl = reader.ReadAclList();
        if (!ReferenceEquals(acl, AclList.Open) && !lists.TryAdd(acl, acl)) acl = lists[acl];
        return new(path, new(data, acl,
            reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(),
            reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64()));
    }
}
