using static Reference.Coordination.ErrorCode;

namespace Reference.Coordination;

public sealed partial record Specification
{
    /// <summary>A client sends this value as the expected version if its write should succeed for any version of the
    /// znode.</summary>
    public const int AnyVersion = -1;

    /// <summary>Returns the error with which a write must fail, or null if the write is allowed. The checks run in the
    /// same order as in Apache ZooKeeper.</summary>
    private ErrorCode? ErrorOf(Caller caller, WriteRequest request) => request switch
    {
        OpenSessionRequest => Unless(!Sessions.Contains(caller.Session), SessionExpired),
        _ when !Sessions.Contains(caller.Session) => SessionExpired,
        CreateRequest { HasTtl: true } => Unimplemented,        // as with a server's default settings
        CreateRequest r => Unless(Enum.IsDefined(r.Mode) && IsSearchable(r.Path), BadArguments)
            ?? Unless(caller.ResolveAcl(r.Acl) is not null, InvalidAcl)
            ?? Needs(caller, Permissions.Create, ParentOf(r.Path))
            ?? Unless(IsPath(PathOf(r)), BadArguments)
            ?? Unless(!Znodes.ContainsKey(PathOf(r)), NodeExists)
            ?? Unless(Znodes[ParentOf(r.Path)].Stat.EphemeralOwner == 0, NoChildrenForEphemerals),
        DeleteRequest r => Unless(IsDeletable(r.Path), BadArguments)
            ?? Needs(caller, Permissions.Delete, ParentOf(r.Path))
            ?? Unless(Znodes.ContainsKey(r.Path), NoNode)
            ?? Expects(r.Version, Znodes[r.Path].Stat.Version)
            ?? Unless(Znodes[r.Path].Stat.NumChildren == 0, NotEmpty),
        DeleteContainerRequest r => Unless(IsDeletable(r.Path), BadArguments)
            ?? Unless(Znodes.ContainsKey(r.Path), NoNode)
            ?? Needs(caller, Permissions.Delete, ParentOf(r.Path))
            ?? Unless(Znodes[r.Path].IsContainer, BadVersion)
            ?? Unless(Znodes[r.Path].Stat.NumChildren == 0, NotEmpty),
        SetDataRequest r => Unless(IsPath(r.Path), BadArguments)
            ?? Needs(caller, Permissions.Write, r.Path)
            ?? Expects(r.Version, Znodes[r.Path].Stat.Version),
        SetAclRequest r => Unless(IsPath(r.Path), BadArguments)
            ?? Unless(caller.ResolveAcl(r.Acl) is not null, InvalidAcl)
            ?? Needs(caller, Permissions.Admin, r.Path)
            ?? Expects(r.Version, Znodes[r.Path].Stat.Aversion),
        CheckRequest r => Unless(IsPath(r.Path), BadArguments)
            ?? Needs(caller, Permissions.Read, r.Path)
            ?? Expects(r.Version, Znodes[r.Path].Stat.Version),
        _ => null,
    };

    /// <summary>Returns NoNode if the znode doesn't exist, NoAuth if the client lacks the permission, and null
    /// otherwise.</summary>
    private ErrorCode? Needs(Caller caller, Permissions permission, string path) =>
        Find(path) is { } znode ? Unless(caller.May(permission, znode.Acl), NoAuth) : NoNode;

    private static ErrorCode? Expects(int expected, int version) =>
        Unless(expected == AnyVersion || expected == version, BadVersion);

    private static ErrorCode? Unless(bool isMet, ErrorCode error) => isMet ? null : error;

    private static bool IsSearchable(string path) => path.Contains('/') && !path.Contains('\0');

    private static bool IsDeletable(string path) =>
        IsSearchable(path) && path is not ("/" or "/zookeeper" or "/zookeeper/config" or "/zookeeper/quota");
}
