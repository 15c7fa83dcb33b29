using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>An operation in a ZooKeeper multi request. The ensemble carries out either all operations of the request or
/// none.</summary>
public abstract record Operation(string Path)
{
    private protected abstract Opcode Opcode { get; }

    internal MultiOperationRecord Encode(Chroot chroot)
    {
        var item = new MultiOperationRecord { Header = new MultiHeader { Type = (int)Opcode, Error = -1 } };
        Fill(ref item, chroot.ToServerPath(Path));
        return item;
    }

    private protected abstract void Fill(ref MultiOperationRecord item, string path);
}

/// <summary>Creates a znode as part of a multi request.</summary>
public sealed record CreateOperation(string Path, Blob Data, CreateMode Mode = CreateMode.Persistent,
    AclList? Acl = null) : Operation(Path)
{
    private protected override Opcode Opcode => Mode == CreateMode.Container ? Opcode.CreateContainer : Opcode.Create;

    private protected override void Fill(ref MultiOperationRecord item, string path) =>
        item.Create =
            new CreateRecord { Path = path, Data = Data, Acl = AclRecord.Of(Acl ?? AclList.Open), Flags = (int)Mode };
}

/// <summary>Deletes a znode if it has the expected version. Version −1 stands for any version.</summary>
public sealed record DeleteOperation(string Path, int Version = -1) : Operation(Path)
{
    private protected override Opcode Opcode => Opcode.Delete;

    private protected override void Fill(ref MultiOperationRecord item, string path) =>
        item.Versioned = new PathAndNumber { Path = path, Number = Version };
}

/// <summary>Replaces the data of a znode if the znode has the expected version. Version −1 stands for any
/// version.</summary>
public sealed record SetDataOperation(string Path, Blob Data, int Version = -1) : Operation(Path)
{
    private protected override Opcode Opcode => Opcode.SetData;

    private protected override void Fill(ref MultiOperationRecord item, string path) =>
        item.SetData = new SetDataRecord { Path = path, Data = Data, Version = Version };
}

/// <summary>Checks a znode's version as part of a multi request. If the znode has another version, the whole request
/// fails.</summary>
public sealed record CheckOperation(string Path, int Version) : Operation(Path)
{
    private protected override Opcode Opcode => Opcode.Check;

    private protected override void Fill(ref MultiOperationRecord item, string path) =>
        item.Versioned = new PathAndNumber { Path = path, Number = Version };
}

/// <summary>The result of one operation in a successful multi request. It contains the path of a created znode, or the
/// new stat of a changed znode.</summary>
public sealed record OperationResult(string? Path = null, Stat? Stat = null);
