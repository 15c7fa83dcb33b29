using System.Buffers;
using MessagePack;
using Reference.Ensemble.Origins;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>The first message that a server sends on a new connection to another server. It contains the server's id
/// and the list of all members of the ensemble.</summary>
/// <remarks>The frame contains MessagePack values in this order: a fixed text, the lowest version of the protocol
/// that the sender speaks, the sender, the receiver, the incarnation, an array of the members' ids, and the highest
/// version. A sender with only one version may omit the last. A <see cref="Lineage"/> and an <see cref="Origin"/>
/// may follow, and a reader ignores anything else.</remarks>
/// <param name="From">The server that sends the frame.</param>
/// <param name="To">The server that the sender wants to reach.</param>
/// <param name="Incarnation">A number that changes when the sender restarts.</param>
/// <param name="Members">The ensemble's voters before any reconfig, as far as the sender knows.</param>
public sealed record Hello(NodeId From, NodeId To, long Incarnation, ImmutableSortedSet<NodeId> Members)
{
    private const string Magic = "reference-peer", MachineMagic = "reference-machine";

    /// <summary>The versions of the protocol between servers that this release speaks.</summary>
    internal static readonly (int Lowest, int Highest) Own = (2, 3);

    /// <summary>
    /// The first protocol version in which both servers send a heartbeat or other data at least twice per
    /// <c>syncLimit</c>.
    /// </summary>
    internal const int WithBeats = 3;

    /// <summary>What to do if two servers have no version in common.</summary>
    internal const string FullRestart =
        "A rolling upgrade can't bridge that gap: stop all servers, and start them all with the newer release (a full "
            + "restart). Their data stays valid";

    /// <summary>The versions that the sender speaks.</summary>
    internal (int Lowest, int Highest) Versions { get; init; } = Own;

    /// <summary>Whether the sender replicates a user's state machine. Its fixed text then differs.</summary>
    internal bool HostsMachine { get; init; }

    /// <summary>The handshake's fields for reconfig. Null if the sender's members are fixed.</summary>
    internal Lineage? Lineage { get; init; }

    /// <summary>Null if the sender runs a release whose ensembles have no id.</summary>
    internal Origin? Origin { get; init; }

    private string ServerList => HostsMachine ? "lists of servers" : "server.N lines";

    /// <summary>The highest version that both the sender and this server speak. The link uses it.</summary>
    internal int CommonVersion => Math.Min(Versions.Highest, Own.Highest);

    public void Write(IBufferWriter<byte> buffer)
    {
        var writer = new MessagePackWriter(buffer);
        writer.Write(HostsMachine ? MachineMagic : Magic);
        writer.Write(Versions.Lowest);
        writer.Write(From.Value);
        writer.Write(To.Value);
        writer.Write(Incarnation);
        writer.WriteArrayHeader(Members.Count);
        foreach (var member in Members) writer.Write(member.Value);
        writer.Write(Versions.Highest);
        Lineage?.Write(ref writer);
        Origin?.Write(ref writer);
        writer.Flush();
    }

    /// <exception cref="MalformedFrameException">The frame isn't a greeting, or its sender speaks none of this
    /// server's versions.</exception>
    [Rule("ZAB-LINK-1")]
    public static Hello Read(ReadOnlyMemory<byte> frame)
    {
        try
        {
            var reader = new MessagePackReader(frame);
            var magic = reader.ReadString();
            if (magic is not (Magic or MachineMagic))
                throw new MalformedFrameException("the other side isn't an ensemble server");
            var lowest = reader.ReadInt32();
            if (lowest > Own.Highest) throw Mismatch($"no version below {lowest}");
            var (from, to, incarnation) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64());
            var members = new NodeId[reader.ReadArrayHeader()];
            for (var i = 0; i < members.Length; i++) members[i] = new(reader.ReadInt32());
            var highest = reader.End ? lowest : reader.ReadInt32();
            if (highest < Own.Lowest) throw Mismatch($"no version above {highest}");
            return new(new(from), new(to), incarnation, [.. members])
            {
                Versions = (lowest, highest),
                HostsMachine = magic == MachineMagic,
                Lineage = Lineage.Read(ref reader),
                Origin = !reader.End && reader.NextMessagePackType == MessagePackType.Array
                    ? Origin.Read(ref reader)
                    : null,
            };
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            throw new MalformedFrameException($"the greeting can't be read: {e.Message}");
        }
    }

    /// <summary>Returns the reason why this server refuses a connection from another server, or null if it accepts the
    /// connection.</summary>
    public string? Refusal(NodeId self, ImmutableSortedSet<NodeId> members) => Refusal(self, members, false);

    /// <param name="self">This server.</param>
    /// <param name="members">The voters.</param>
    /// <param name="isObserver">Whether this server's configuration lists the sender as an observer.</param>
    internal string? Refusal(NodeId self, ImmutableSortedSet<NodeId> members, bool isObserver)
    {
        if (!Members.SetEquals(members))
            return $"the other server has the members {string.Join(", ", Members)}, but this server has the members "
                + $"{string.Join(", ", members)}: make their {ServerList} alike";
        if (From == self) return $"the other server also has the id {self}: give each server an id of its own";
        if (!members.Contains(From) && !isObserver)
            return $"the other server has the id {From}, which isn't a member of this ensemble";
        return To == self ? null : $"the other server expected server {To} here: make the {ServerList} alike on both";
    }

    private static MalformedFrameException Mismatch(string theirs) => new(
        $"the other server speaks {theirs} of the protocol between servers, and this server speaks "
            + (Own.Lowest == Own.Highest ? $"version {Own.Lowest}" : $"versions {Own.Lowest} to {Own.Highest}")
            + $". {FullRestart}");
}
