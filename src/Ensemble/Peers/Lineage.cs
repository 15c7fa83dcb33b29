using MessagePack;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>What a server whose members can change adds to its <see cref="Hello"/>: the text <c>reconfig</c>, and these
/// values.</summary>
/// <param name="HasPast">Whether it is sure of the ensemble's first voters.</param>
/// <param name="IsAlone">Whether it takes itself for the only voter.</param>
/// <param name="Settled">The version of its members if they come from a finished change, and otherwise zero.</param>
/// <param name="Host">The host in its own line.</param>
internal sealed record Lineage(bool HasPast, bool IsAlone, Zxid Settled, string Host)
{
    private const string Tag = "reconfig";

    public static Lineage Of(NodeId self, MemberConfig members, Durable disk, string host) => new(disk.HasPast,
        members.HasQuorum([self]) && (disk.HasVote || !disk.HasPast),
        disk.History.Members is { IsJoint: false } changed ? changed.Version : Zxid.Zero, host);

    public static Lineage? Read(ref MessagePackReader reader) =>
        !reader.End && reader.NextMessagePackType == MessagePackType.String && reader.ReadString() == Tag
            ? new(reader.ReadBoolean(), reader.ReadBoolean(), new(reader.ReadInt64()), reader.ReadString() ?? "")
            : null;

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Tag);
        writer.Write(HasPast);
        writer.Write(IsAlone);
        writer.Write(Settled.Value);
        writer.Write(Host);
    }

    /// <summary>No change finishes without the only voter. So if that one knows of none, it has lost its data, and its
    /// old <c>zoo.cfg</c> has made it begin a second ensemble.</summary>
    public bool HasForkedFrom(Lineage other) => IsAlone && Settled < other.Settled;
}
