using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Wire.Jute;

/// <summary>An identity of a client. It consists of a scheme such as <c>ip</c>, and of an id such as an IP
/// address.</summary>
public struct IdRecord : IRecord
{
    public string? Scheme;
    public string? Id;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Scheme);
        jute.String(ref Id);
    }
}

/// <summary>One entry of an access control list. It gives permissions to an identity.</summary>
public struct AclRecord : IRecord
{
    public int Permissions;
    public IdRecord Identity;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Permissions);
        jute.Record(ref Identity);
    }

    public static AclRecord[] Of(AclList list)
    {
        var records = new AclRecord[list.Entries.Length];
        for (var i = 0; i < records.Length; i++)
        {
            var entry = list.Entries[i];
            records[i] = new AclRecord
            {
                Permissions = (int)entry.Permissions,
                Identity = new IdRecord { Scheme = entry.Scheme, Id = entry.Id },
            };
        }

        return records;
    }

    public static AclList ToList(AclRecord[]? records)
    {
        if (records is null or []) return AclList.Empty;
        var entries = ImmutableArray.CreateBuilder<Acl>(records.Length);
        foreach (var record in records)
            entries.Add(
                new Acl((Permissions)record.Permissions, record.Identity.Scheme ?? "", record.Identity.Id ?? ""));
        var list = new AclList(entries.MoveToImmutable());
        return list.Equals(AclList.Open) ? AclList.Open : list;
    }
}

/// <summary>The body of the requests <c>getACL</c>, <c>sync</c>, <c>getAllChildrenNumber</c> and <c>getEphemerals</c>.
/// The response to <c>create</c> has the same form.</summary>
public struct PathRecord : IRecord
{
    public string? Path;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct => jute.String(ref Path);
}

/// <summary>The body of the requests <c>exists</c>, <c>getData</c>, <c>getChildren</c> and
/// <c>getChildren2</c>.</summary>
public struct ReadRecord : IRecord
{
    public string? Path;
    public bool Watch;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Bool(ref Watch);
    }
}

/// <summary>A request body that consists of a znode path and one integer, whose meaning depends on the request. In a
/// <c>delete</c> or <c>check</c> request, the integer is the version that the znode must have.</summary>
/// <remarks>For <c>checkWatches</c> and <c>removeWatches</c>, it is the type of the watches.
/// For <c>addWatch</c>, it is the mode of the watch.</remarks>
public struct PathAndNumber : IRecord
{
    public string? Path;
    public int Number;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Int(ref Number);
    }
}

/// <summary>The body of the requests <c>create</c>, <c>create2</c> and <c>createContainer</c>.</summary>
public struct CreateRecord : IRecord
{
    public string? Path;
    public Blob Data;
    public AclRecord[]? Acl;
    public int Flags;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Buffer(ref Data);
        jute.Vector(ref Acl);
        jute.Int(ref Flags);
    }
}

/// <summary>The body of <c>createTTL</c>.</summary>
internal struct CreateTtlRecord : IRecord
{
    public CreateRecord Create;
    public long TtlMs;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Record(ref Create);
        jute.Long(ref TtlMs);
    }
}

/// <summary>The body of <c>setData</c>.</summary>
public struct SetDataRecord : IRecord
{
    public string? Path;
    public Blob Data;
    public int Version;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Buffer(ref Data);
        jute.Int(ref Version);
    }
}

/// <summary>The body of <c>reconfig</c>.</summary>
internal struct ReconfigRecord : IRecord
{
    public string? Joining, Leaving, Members;
    public long FromVersion;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Joining);
        jute.String(ref Leaving);
        jute.String(ref Members);
        jute.Long(ref FromVersion);
    }
}

/// <summary>The body of <c>setACL</c>.</summary>
public struct SetAclRecord : IRecord
{
    public string? Path;
    public AclRecord[]? Acl;
    public int Version;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.String(ref Path);
        jute.Vector(ref Acl);
        jute.Int(ref Version);
    }
}

/// <summary>The header before each operation of a <c>multi</c> request, and before each result in the
/// response.</summary>
public struct MultiHeader : IRecord
{
    public int Type;
    public bool Done;
    public int Error;

    /// <summary>The header that ends the list of operations in a <c>multi</c> request, or the list of results in the
    /// response.</summary>
    public static readonly MultiHeader End = new() { Type = -1, Done = true, Error = -1 };

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Type);
        jute.Bool(ref Done);
        jute.Int(ref Error);
    }
}

/// <summary>One operation of a <c>multi</c> or <c>multiRead</c> request. The type in its header determines which fields
/// follow.</summary>
public struct MultiOperationRecord : IMultiItem
{
    public MultiHeader Header;
    public CreateRecord Create;
    public SetDataRecord SetData;
    public PathAndNumber Versioned;
    public ReadRecord Read;
    internal CreateTtlRecord CreateTtl;

    public readonly bool Done => Header.Done;

    public void MarkAsEnd() => Header = MultiHeader.End;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Record(ref Header);
        if (Header.Done) return;
        switch ((Opcode)Header.Type)
        {
            case Opcode.Create or Opcode.Create2 or Opcode.CreateContainer: jute.Record(ref Create); break;
            case Opcode.CreateTtl: jute.Record(ref CreateTtl); break;
            case Opcode.Delete or Opcode.Check: jute.Record(ref Versioned); break;
            case Opcode.SetData: jute.Record(ref SetData); break;
            case Opcode.GetData or Opcode.GetChildren: jute.Record(ref Read); break;
            default: throw new MalformedFrameException($"a multi has an operation of the unknown type {Header.Type}");
        }
    }
}

/// <summary>The body of the requests <c>multi</c> and <c>multiRead</c>.</summary>
public struct MultiRecord : IRecord
{
    public MultiOperationRecord[]? Operations;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct =>
        jute.MultiItems(ref Operations);
}

/// <summary>The empty body of the requests <c>ping</c>, <c>closeSession</c> and <c>whoAmI</c>.</summary>
public struct EmptyRecord : IRecord
{
    public readonly void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
    }
}
