using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>Provides display names for the data and messages of the coordination service.</summary>
internal static class ServiceText
{
    /// <summary>Returns the letter that identifies a client in diagrams: A for index 0, B for index 1, and so
    /// on.</summary>
    public static string Letter(int client) => $"{(char)('A' + client)}";

    public static string ZxidText(long zxid) => $"{zxid >> 32}.{(uint)zxid}";

    /// <summary>Removes the leading zeros from the number of a sequential znode.</summary>
    public static string ShortPath(string path) =>
        path.Split('-') is [var name, [_, ..] number] ? $"{name}-{number[..^1].TrimStart('0')}{number[^1]}" : path;

    public static string ZnodeText(string path, int version) => $"{ShortPath(path)} v{version}";

    /// <summary>Lists the znodes that clients have created, each with its version.</summary>
    public static IEnumerable<string> Znodes(Specification data) =>
        data.Znodes.Where(znode => znode.Key != "/").Select(znode => ZnodeText(znode.Key, znode.Value.Stat.Version));

    /// <summary>Returns the label that a diagram shows for a client's request.</summary>
    public static string Text(Request request) => request switch
    {
        CreateRequest r => $"create {r.Path}{(r.Mode == CreateMode.Persistent ? "" : "N")}",
        DeleteRequest r => $"delete {ShortPath(r.Path)}",
        SetDataRequest r => $"change {r.Path}{(r.Version < 0 ? "" : $" if v{r.Version}")}",
        CheckRequest r => $"check {r.Path}",
        MultiRequest r => Words.List(r.Operations.Select(Text)),
        GetDataRequest r => $"read {(r.Watch ? "and watch " : "")}{r.Path}",
        ExistsRequest r => $"{(r.Watch ? "watch" : "look for")} {r.Path}",
        SetWatchesRequest r => $"watch {Words.List(r.Data.Concat(r.Exist))} again",
        OpenSessionRequest => "open a session",
        CloseSessionRequest => "end the session",
        SyncRequest => "sync",
        _ => $"{request}",
    };

    /// <summary>Describes what a request asks the server to do, for example "keep the session alive".</summary>
    public static string Purpose(Request request) => request switch
    {
        CreateRequest { Mode: CreateMode.EphemeralSequential } => "create an ephemeral znode",
        CreateRequest { Mode: CreateMode.PersistentSequential } => "create a numbered znode",
        SetDataRequest { Version: >= 0 } r => $"change {r.Path} if it has version {r.Version}",
        MultiRequest { Operations: [var write, CheckRequest check] } => $"{Text(write)} if {check.Path} exists",
        MultiRequest => $"{Text(request)} in one transaction",
        SyncRequest => "catch up with all committed writes",
        PingRequest => "keep the session alive",
        _ => Text(request),
    };

    public static string Text(Message message) => message switch
    {
        Forward m => Text(m.Request),
        Revalidate => "check this session",
        Revalidated { TimeoutMs: > 0 } => "the session is valid",
        Revalidated => "the session has ended",
        Moved => "the client has moved",
        _ => "these sessions are active",
    };

    /// <summary>Says what a server does in each heartbeat interval.</summary>
    public static string HeartbeatText(ServerState server) =>
        server.Leadership is null && !server.TouchedSessions.IsEmpty
            ? "reports its active sessions to the leader"
            : "checks the sessions";

    public static string CommitText(Delivered transaction) => $"COMMIT {ZxidText(transaction.Zxid)}";

    public static string Text(Result result) => result switch
    {
        ErrorResult r => Text(r.Error),
        CreatedResult r => $"created {ShortPath(r.Path)}",
        StatResult r => $"version {r.Stat.Version}",
        DataResult r => $"data of version {r.Stat.Version}",
        MultiResult r =>
            Text(r.Results.OfType<ErrorResult>().Select(e => e.Error).FirstOrDefault(e => e != ErrorCode.Ok)),
        _ => "OK",
    };

    public static string Text(Outcome outcome) => outcome.Text is ""
        ? Text(outcome.Error)
        : Words.List(outcome.Text.Split("; ").Select(part => ShortPath(part.Split(' ')[0])));

    public static string Text(ErrorCode error) => error switch
    {
        ErrorCode.Ok => "OK",
        ErrorCode.NoNode => "no such znode",
        ErrorCode.NodeExists => "the znode exists",
        ErrorCode.BadVersion => "wrong version",
        ErrorCode.SessionExpired => "session expired",
        ErrorCode.SessionMoved => "session moved",
        _ => $"error {error}",
    };

    public static string Text(Notify notification) => notification.Type switch
    {
        WatchEventType.Created => $"“{notification.Path} was created”",
        WatchEventType.Deleted => $"“{notification.Path} was deleted”",
        _ => $"“{notification.Path} has changed”",
    };
}
