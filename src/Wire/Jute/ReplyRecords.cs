using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Wire.Jute;

/// <summary>The metadata of a znode, such as its version and the number of its children.</summary>
public struct StatRecord : IRecord
{
    public long Czxid;
    public long Mzxid;
    public long CreatedMs;
    public long ModifiedMs;
    public int Version;
    public int ChildVersion;
    public int AclVersion;
    public long EphemeralOwner;
    public int DataLength;
    public int ChildCount;
    public long Pzxid;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Long(ref Czxid);
        jute.Long(ref Mzxid);
        jute.Long(ref CreatedMs);
        jute.Long(ref ModifiedMs);
        jute.Int(ref Version);
        jute.Int(ref ChildVersion);
        jute.Int(ref AclVersion);
        jute.Long(ref EphemeralOwner);
        jute.Int(ref DataLength);
        jute.Int(ref ChildCount);
        jute.Long(ref Pzxid);
    }

    public static StatRecord Of(in Stat s) => new()
    {
        Czxid = s.Czxid,
        Mzxid = s.Mzxid,
        CreatedMs = s.CtimeMs,
        ModifiedMs = s.MtimeMs,
        Version = s.Version,
        ChildVersion = s.Cversion,
        AclVersion = s.Aversion,
        EphemeralOwner = s.EphemeralOwner,
        DataLength = s.DataLength,
        ChildCount = s.NumChildren,
        Pzxid = s.Pzxid,
    };

    public readonly Stat ToStat() =>
        new(Czxid, Mzxid, CreatedMs, ModifiedMs, Version, ChildVersion, AclVersion, EphemeralOwner, DataLength,
            ChildCount, Pzxid);
}

/// <summary>The response to <c>create2</c> and <c>createContainer</c>.</summary>
public struct PathAndStat : IRecord
{
    public string? Path;
    public StatRecord Stat;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Record(ref Stat);
    }
}

/// <summary>The response to <c>getData</c>.</summary>
public struct DataAndStat : IRecord
{
    public Blob Data;
    public StatRecord Stat;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Buffer(ref Data);
        jute.Record(ref Stat);
    }
}

/// <summary>The response to <c>getACL</c>.</summary>
public struct AclAndStat : IRecord
{
    public AclRecord[]? Acl;
    public StatRecord Stat;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Vector(ref Acl);
        jute.Record(ref Stat);
    }
}

/// <summary>The names that <c>getChildren</c> returns, or the paths that <c>getEphemerals</c> returns.</summary>
public struct NamesRecord : IRecord
{
    public string?[]? Names;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct => jute.Strings(ref Names);
}

/// <summary>The response to <c>getChildren2</c>.</summary>
public struct NamesAndStat : IRecord
{
    public string?[]? Names;
    public StatRecord Stat;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Strings(ref Names);
        jute.Record(ref Stat);
    }
}

/// <summary>A record that contains a single integer. In the response to <c>getAllChildrenNumber</c>, the integer is a
/// count of znodes. In the response to <c>multi</c>, it is an operation's error code.</summary>
public struct NumberRecord : IRecord
{
    public int Number;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct => jute.Int(ref Number);
}

/// <summary>The response to <c>whoAmI</c>. The identities contain no password hashes.</summary>
public struct IdentitiesRecord : IRecord
{
    public IdRecord[]? Identities;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct =>
        jute.Vector(ref Identities);
}

/// <summary>The result of one operation in a <c>multi</c> request. Its type is the opcode of the operation, or −1 if
/// the result is an error code.</summary>
public struct MultiResultRecord : IMultiItem
{
    public MultiHeader Header;
    public PathAndStat Created;
    public StatRecord Stat;
    public DataAndStat Data;
    public NamesRecord Names;
    public NumberRecord Error;

    public readonly bool Done => Header.Done;

    public void MarkAsEnd() => Header = MultiHeader.End;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Record(ref Header);
        if (Header.Done) return;
        switch ((Opcode)Header.Type)
        {
            case Opcode.Error: jute.Record(ref Error); break;
            case Opcode.Create: jute.String(ref Created.Path); break;
            case Opcode.Create2 or Opcode.CreateContainer: jute.Record(ref Created); break;
            case Opcode.SetData: jute.Record(ref Stat); break;
            case Opcode.Delete or Opcode.Check: break;
            case Opcode.GetData: jute.Record(ref Data); break;
            case Opcode.GetChildren: jute.Record(ref Names); break;
            default: throw new MalformedFrameException($"a multi has a result of the unknown type {Header.Type}");
        }
    }
}

/// <summary>The response to <c>multi</c> and <c>multiRead</c>.</summary>
public struct MultiReply : IRecord
{
    public MultiResultRecord[]? Results;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct =>
        jute.MultiItems(ref Results);
}
