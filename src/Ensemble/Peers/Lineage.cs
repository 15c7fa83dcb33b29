using MessagePack;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>The extra fields in the <see cref="Hello"/> handshake of a server whose members can change. They let
/// peers detect a server of another ensemble. On the wire, the text <c>reconfig</c> precedes them.</summary>
/// <param name="HasPast">Whether the sender already belongs to an ensemble, and so knows that ensemble's initial
/// voters.</param>
/// <param name="IsAlone">Whether the sender believes that it is the only voter.</param>
/// <param name="Settled">The zxid of the sender's last reconfig if that is complete, and otherwise zero.</param>
/// <param name="Host">The host in the sender's own <c>server.N</c> line.</param>
internal sealed record Lineage(bool HasPast, bool IsAlone, Zxid Settled, string Host)
{
    private const string Tag = "reconfig";

    /// <summary>Whether the sender understands the frame with a peer's config file. Older releases omit this.</summary>
    public bool ReadsFiles { get; init; } = true;

    public static Lineage Of(NodeId self, MemberConfig members, Durable disk, string host) => new(disk.HasPast,
        members.HasQuorum([self]) && (disk.HasVote || disk.IsRestored || !disk.HasPast),
        disk.History.Members is not { IsJoint: false } last ? Zxid.Zero : last.IsRequested ? last.Version : last.At,
        host);

    public static Lineage? Read(ref MessagePackReader reader) =>
        !reader.End && reader.NextMessagePackType == MessagePackType.String && reader.ReadString() == Tag
            ? new(reader.ReadBoolean(), reader.ReadBoolean(), new(reader.ReadInt64()), reader.ReadString() ?? "")
            {
                ReadsFiles = !reader.End && reader.ReadBoolean(),
            }
            : null;

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Tag);
        writer.Write(HasPast);
        writer.Write(IsAlone);
        writer.Write(Settled.Value);
        writer.Write(Host);
        writer.Write(ReadsFiles);
    }

    /// <summary>Returns whether this server has started a second ensemble. A sole voter takes part in every reconfig.
    /// If a peer knows a later one, the voter has lost its data and restarted from its old <c>zoo.cfg</c>.</summary>
    public bool HasForkedFrom(Lineage other) => IsAlone && Settled < other.Settled;
}
