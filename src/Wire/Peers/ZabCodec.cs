using MessagePack;
using Reference.Zab;

namespace Reference.Wire.Peers;

/// <summary>Encodes ZAB's messages in MessagePack. A message begins with a number that identifies its kind.</summary>
public static class ZabCodec
{
    public static void Write(ref MessagePackWriter writer, Message message)
    {
        switch (message)
        {
            case Propose { Txn.Members: null } m:
                writer.Write(11);
                writer.Write(m.Zxid);
                writer.Write(m.Txn);
                break;
            case Ack m:
                writer.Write(12);
                writer.Write(m.Zxid);
                break;
            case Commit m:
                writer.Write(13);
                writer.Write(m.Zxid);
                break;
            case Ping:
                writer.Write(14);
                break;
            case Pong:
                writer.Write(15);
                break;
            default:
                WriteRare(ref writer, message);
                break;
        }
    }

    /// <exception cref="MessagePackSerializationException">The bytes aren't a message.</exception>
    public static Message Read(ref MessagePackReader reader) => Read(ref reader, null);

    /// <param name="reader">Is at the start of a message.</param>
    /// <param name="store">Keeps the bytes of a proposed transaction.</param>
    internal static Message Read(ref MessagePackReader reader, PayloadStore? store)
    {
        var kind = reader.ReadInt32();
        return kind switch
        {
            1 or 16 => ReadNotification(ref reader, hasMembers: kind == 16),
            2 => new CEpoch(reader.ReadInt32())
            {
                HasVote = reader.ReadBoolean(),
                IsRestored = IsAtBoolean(ref reader) && reader.ReadBoolean(),
            },
            3 => new NewEpoch(reader.ReadInt32()),
            4 => new AckEpoch(reader.ReadBoolean(), reader.ReadInt32(), reader.ReadZxid(), ReadZxids(ref reader)),
            5 => new Diff(reader.ReadZxid()),
            6 => new Trunc(reader.ReadZxid()),
            7 => new Snap(reader.ReadZxid(), reader.ReadPayload()),
            8 => new NewLeader(reader.ReadInt32(), reader.ReadZxid()),
            9 => new AckNewLeader(reader.ReadInt32(), reader.ReadZxid()),
            10 => new UpToDate(reader.ReadZxid()),
            11 => new Propose(reader.ReadZxid(), store?.Copy(reader.ReadBytes() ?? default) ?? reader.ReadPayload()),
            12 => new Ack(reader.ReadZxid()),
            13 => new Commit(reader.ReadZxid()),
            14 => new Ping(),
            15 => new Pong(),
            17 => new Propose(reader.ReadZxid(), MemberConfigCodec.Unpack(reader.ReadPayload().Bytes)),
            18 => new Snap(reader.ReadZxid(), MemberConfigCodec.Unpack(reader.ReadPayload().Bytes)),
            _ => throw Fields.Unknown("ZAB message", kind),
        };
    }

    private static void WriteRare(ref MessagePackWriter writer, Message message)
    {
        switch (message)
        {
            case Notification m:
                writer.Write(m.Members is null ? 1 : 16);
                Write(ref writer, m.Vote);
                writer.Write(m.Round);
                writer.Write((int)m.Standing);
                writer.Write(m.HasAcceptedEpoch);
                if (m.Members is not null) MemberConfigCodec.Write(ref writer, m.Members);
                if (m.CanVote is not { } canVote) break;
                writer.Write(canVote);
                writer.Write(m.Vote.Failures);
                break;
            case Propose { Txn.Members: { } members } m:
                writer.Write(17);
                writer.Write(m.Zxid);
                writer.Write(MemberConfigCodec.Pack(members, m.Txn.Bytes.Span));
                break;
            case Snap { Content.Members: { } members } m:
                writer.Write(18);
                writer.Write(m.Zxid);
                writer.Write(MemberConfigCodec.Pack(members, m.Content.Bytes.Span));
                break;
            case CEpoch m:
                writer.Write(2);
                writer.Write(m.AcceptedEpoch);
                writer.Write(m.HasVote);
                if (m.IsRestored) writer.Write(true);       // Older releases don't look for it.
                break;
            case NewEpoch m:
                writer.Write(3);
                writer.Write(m.Epoch);
                break;
            case AckEpoch m:
                writer.Write(4);
                writer.Write(m.Promised);
                writer.Write(m.CurrentEpoch);
                writer.Write(m.LastZxid);
                writer.WriteArrayHeader(m.EpochEnds.Length);
                foreach (var end in m.EpochEnds) writer.Write(end);
                break;
            case Diff m:
                writer.Write(5);
                writer.Write(m.From);
                break;
            case Trunc m:
                writer.Write(6);
                writer.Write(m.To);
                break;
            case Snap m:
                writer.Write(7);
                writer.Write(m.Zxid);
                writer.Write(m.Content);
                break;
            case NewLeader m:
                writer.Write(8);
                writer.Write(m.Epoch);
                writer.Write(m.LastZxid);
                break;
            case AckNewLeader m:
                writer.Write(9);
                writer.Write(m.Epoch);
                writer.Write(m.LastZxid);
                break;
            case UpToDate m:
                writer.Write(10);
                writer.Write(m.Committed);
                break;
            default: { }        // compiles only if no case is missing
            case Propose or Ack or Commit or Ping or Pong or null:
                throw new InvalidOperationException($"the message {message} can't be encoded");
        }
    }

    private static void Write(ref MessagePackWriter writer, Vote vote)
    {
        writer.Write(vote.Candidate.Value);
        writer.Write(vote.CurrentEpoch);
        writer.Write(vote.LastZxid);
    }

    /// <summary>Older releases neither write the last two values, nor look for them.</summary>
    private static Notification ReadNotification(ref MessagePackReader reader, bool hasMembers)
    {
        var m = new Notification(ReadVote(ref reader), reader.ReadInt32(), (Standing)reader.ReadInt32())
        {
            HasAcceptedEpoch = reader.ReadBoolean(),
            Members = hasMembers ? MemberConfigCodec.Read(ref reader) : null,
        };
        return IsAtBoolean(ref reader)
            ? m with { CanVote = reader.ReadBoolean(), Vote = m.Vote with { Failures = reader.ReadInt32() } }
            : m;
    }

    private static bool IsAtBoolean(ref MessagePackReader reader) =>
        !reader.End && reader.NextMessagePackType == MessagePackType.Boolean;

    private static Vote ReadVote(ref MessagePackReader reader) =>
        new(new(reader.ReadInt32()), reader.ReadInt32(), reader.ReadZxid());

    private static ImmutableArray<Zxid> ReadZxids(ref MessagePackReader reader)
    {
        var zxids = new Zxid[reader.ReadArrayHeader()];
        for (var i = 0; i < zxids.Length; i++) zxids[i] = reader.ReadZxid();
        return [.. zxids];
    }
}
