using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>A type of request, as the server's statistics show it.</summary>
/// <param name="Index">The position of this type in <see cref="All"/>.</param>
/// <param name="Name">The name in metrics.</param>
/// <param name="ShortName">The name that the four-letter command <c>cons</c> shows.</param>
/// <param name="IsWrite">Whether the latency metrics count such a request as a write. They count <c>sync</c> as a
/// read.</param>
public sealed record RequestType(int Index, string Name, string ShortName, bool IsWrite)
{
    private static readonly List<RequestType> Types = [];
    private static readonly RequestType
        Create = Add("create", "CREA", isWrite: true),
        Delete = Add("delete", "DELE", isWrite: true),
        DeleteContainer = Add("deleteContainer", "DELC", isWrite: true),
        Exists = Add("exists", "EXIS"),
        GetData = Add("getData", "GETD"),
        SetData = Add("setData", "SETD", isWrite: true),
        GetAcl = Add("getACL", "GETA"),
        SetAcl = Add("setACL", "SETA", isWrite: true),
        GetChildren = Add("getChildren", "GETC"),
        Sync = Add("sync", "SYNC"),
        Check = Add("check", "CHEC", isWrite: true),
        Multi = Add("multi", "MULT", isWrite: true),
        MultiRead = Add("multiRead", "MLTR"),
        AddWatch = Add("addWatch", "ADDW"),
        CheckWatches = Add("checkWatches", "CHKW"),
        RemoveWatches = Add("removeWatches", "REMW"),
        GetEphemerals = Add("getEphemerals", "GETE"),
        GetAllChildrenNumber = Add("getAllChildrenNumber", "GETACN"),
        WhoAmI = Add("whoAmI", "HOMI"),
        CloseSession = Add("closeSession", "CLOS", isWrite: true),
        Unknown = Add("unknown", "UNKNOWN"),
        Ping = Add("ping", "PING"),
        Auth = Add("auth", "AUTH"),
        SetWatches = Add("setWatches", "SETW"),
        Session = Add("session", "SESS"),
        Reconfig = Add("reconfig", "RECO", isWrite: true);

    public static IReadOnlyList<RequestType> All => Types;

    /// <summary>Returns the type of a request. Pings and other special requests are recognized by their request id
    /// (xid).</summary>
    public static RequestType Of(Request? request, int xid) => request switch
    {
        CreateRequest => Create,
        DeleteRequest => Delete,
        DeleteContainerRequest => DeleteContainer,
        ExistsRequest => Exists,
        GetDataRequest => GetData,
        SetDataRequest => SetData,
        GetAclRequest => GetAcl,
        SetAclRequest => SetAcl,
        GetChildrenRequest => GetChildren,
        SyncRequest => Sync,
        CheckRequest => Check,
        MultiRequest => Multi,
        MultiReadRequest => MultiRead,
        SetWatchesRequest => SetWatches,
        AddWatchRequest => AddWatch,
        CheckWatchesRequest => CheckWatches,
        RemoveWatchesRequest => RemoveWatches,
        GetEphemeralsRequest => GetEphemerals,
        GetAllChildrenNumberRequest => GetAllChildrenNumber,
        WhoAmIRequest => WhoAmI,
        CloseSessionRequest => CloseSession,
        ReconfigRequest => Reconfig,
        not null => Unknown,
        null when xid == SpecialXid.Ping => Ping,
        null when xid == SpecialXid.Auth => Auth,
        null when xid == SpecialXid.SetWatches => SetWatches,
        null => Session,
    };

    private static RequestType Add(string name, string shortName, bool isWrite = false)
    {
        Types.Add(new(Types.Count, name, shortName, isWrite));
        return Types[^1];
    }
}
