using MessagePack;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Origins;

/// <summary>Identifies the ensemble that a server's data comes from. It is sent to peers in the handshake and after
/// each change, as an array of these fields, to which a later release may append.</summary>
/// <param name="Id">Null until a leader proposes one, and in the folder of an older release.</param>
/// <param name="IsStored">Whether the id is on disk as it is here, apart from its pending members.</param>
/// <param name="HasEnteredEpoch">Whether the server has ever copied a leader's whole history.</param>
/// <param name="HasData">Whether the server has a transaction or a snapshot.</param>
/// <param name="HasQuorum">Whether the server serves clients with the support of other voters.</param>
/// <param name="First">The first transaction after the snapshot when the server started, or zeros.</param>
internal sealed record Origin(
    EnsembleId? Id, bool IsStored, bool HasEnteredEpoch, bool HasData, bool HasQuorum, (Zxid Zxid, long WallMs) First)
{
    private const int Fields = 7;

    /// <summary>Whether the server has nothing that could outvote or mix with an ensemble's history.</summary>
    public bool IsBlank => !HasEnteredEpoch && !HasData;

    public EnsembleId? Committed => Id is { IsCommitted: true } ? Id : null;

    public long SinceMs => Id?.SinceMs ?? First.WallMs;

    public static Origin Read(ref MessagePackReader reader)
    {
        if (reader.ReadArrayHeader() < Fields) throw new MalformedFrameException("the ensemble's id lacks fields");
        var id = reader.ReadString() is { } text
            ? EnsembleId.Parse(text) ?? throw new MalformedFrameException("the ensemble's id can't be read")
            : null;
        return new(id, reader.ReadBoolean(), reader.ReadBoolean(), reader.ReadBoolean(), reader.ReadBoolean(),
            (new(reader.ReadInt64()), reader.ReadInt64()));
    }

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(Id?.ToString());
        writer.Write(IsStored);
        writer.Write(HasEnteredEpoch);
        writer.Write(HasData);
        writer.Write(HasQuorum);
        writer.Write(First.Zxid.Value);
        writer.Write(First.WallMs);
    }
}
