using System.Buffers;
using MessagePack;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>The first message that a server sends on a new connection to another server. It contains the server's id
/// and the list of all members of the ensemble.</summary>
/// <remarks>The frame contains MessagePack values in this order: a fixed text, the version, the sender, the receiver,
/// the incarnation, and an array of the members' ids.</remarks>
/// <param name="From">The server that sends the frame.</param>
/// <param name="To">The server that the sender wants to reach.</param>
/// <param name="Incarnation">A number that changes when the sender restarts.</param>
/// <param name="Members">The members of the ensemble, according to the sender's configuration.</param>
public sealed record Hello(NodeId From, NodeId To, long Incarnation, ImmutableSortedSet<NodeId> Members)
{
    private const string Magic = "reference-peer";
    private const int Version = 2;

    public void Write(IBufferWriter<byte> buffer)
    {
        var writer = new MessagePackWriter(buffer);
        writer.Write(Magic);
        writer.Write(Version);
        writer.Write(From.Value);
        writer.Write(To.Value);
        writer.Write(Incarnation);
        writer.WriteArrayHeader(Members.Count);
        foreach (var member in Members) writer.Write(member.Value);
        writer.Flush();
    }

    /// <exception cref="MalformedFrameException">The frame isn't a greeting, or has another version.</exception>
    public static Hello Read(ReadOnlyMemory<byte> frame)
    {
        try
        {
            var reader = new MessagePackReader(frame);
            if (reader.ReadString() != Magic)
                throw new MalformedFrameException("the other side isn't an ensemble server");
            var version = reader.ReadInt32();
            if (version != Version)
                throw new MalformedFrameException($"the other server speaks version {version} of the protocol, "
                    + $"but this server speaks version {Version}");
            var (from, to, incarnation) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64());
            var members = new NodeId[reader.ReadArrayHeader()];
            for (var i = 0; i < members.Length; i++) members[i] = new(reader.ReadInt32());
            return new(new(from), new(to), incarnation, [.. members]);
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            throw new MalformedFrameException($"the greeting can't be read: {e.Message}");
        }
    }

    /// <summary>Returns the reason why this server refuses a connection from another server, or null if it accepts the
    /// connection.</summary>
    public string? Refusal(NodeId self, ImmutableSortedSet<NodeId> members)
    {
        if (!Members.SetEquals(members))
            return $"the other server has the members {string.Join(", ", Members)}, but this server has the members "
                + $"{string.Join(", ", members)}: make their server.N lines alike";
        if (From == self) return $"the other server also has the id {self}: give each server an id of its own";
        if (!members.Contains(From))
            return $"the other server has the id {From}, which isn't a member of this ensemble";
        return To == self ? null : $"the other server expected server {To} here: make the server.N lines alike on both";
    }
}
