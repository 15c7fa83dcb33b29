using System.Text;
using Reference.Checking;
using Reference.Coordination;
using Barrier = Reference.Coordination.Barrier;

namespace Reference.Specifications.Services;

/// <summary>Describes a server's inputs and effects in words, for the report of a failed run.</summary>
internal static class Wording
{
    /// <summary>Returns a copy of a test failure, with a prefix in the message that says what was being checked. For
    /// example, if <c>subject</c> is "the stored ACL", the new message starts with "for the stored ACL, ".</summary>
    public static Broken For(this Broken broken, string subject) =>
        broken with { Facts = $"for {subject}, {broken.Facts}" };

    /// <summary>Describes a server's input as a phrase, such as "is told that it has no leader". The caller puts the
    /// server's name before the phrase.</summary>
    public static string Of(Input input) => Printable(input switch
    {
        Activated i => $"enters epoch {i.Epoch}, whose leader is server {i.Leader}, at {i.At.NowMs} ms",
        Deposed => "is told that it has no leader",
        Restored i => $"gets a snapshot with {i.Service}",
        Delivered i => $"gets the committed transaction {Zxid(i.Zxid)}: {i.Transaction.Operation}",
        ConnectRequested i => $"is asked at {i.At.NowMs} ms for {WantedSession(i)} by client {i.Connection}, "
            + $"which has the address {i.Address} and has seen zxid {Zxid(i.LastZxidSeen)}",
        Requested i => $"gets request {i.Xid} from client {i.Connection}: {Of(i.Request)}",
        ConnectionClosed i => $"loses the connection to client {i.Connection}",
        Received i => $"receives {i.Message} from server {i.From} at {i.At.NowMs} ms",
        AlarmFired i => $"is woken by its {i.Alarm} timer at {i.At.NowMs} ms",
        _ => $"gets {input}",
    });

    /// <summary>Describes an effect in words. The caller puts the server's name in front to form a sentence.</summary>
    public static string Of(Effect effect) => Printable(effect switch
    {
        Propose e => $"proposes {Of(e.Transaction.Operation)} for {Cause(e.Transaction.Header)}",
        AnswerConnect { TimeoutMs: 0 } e => $"refuses the session of client {e.Connection}",
        AnswerConnect e => $"gives client {e.Connection} session {e.Session} with a timeout of {e.TimeoutMs} ms",
        Reply e => $"answers request {e.Xid} of client {e.Connection} with “{e.Result}”",
        Notify e => $"sends client {e.Connection} the watch event “{e.Type} {e.Path}”",
        Close e => $"disconnects client {e.Connection}",
        SendServer e => $"sends {e.Message} to server {e.To}",
        SetAlarm e => $"sets its {e.Alarm} timer to fire in {e.InMs} ms",
        _ => $"causes {effect}",
    });

    /// <summary>Describes an action of a server in words, with extra details. For example, the text includes the zxid
    /// of a reply, or the password of a new session.</summary>
    public static string InDetail(Effect effect) => Of(effect) + effect switch
    {
        Propose { Transaction.Header: var header } => $" (session {header}, timestamp {header.WallMs})",
        AnswerConnect e => $" (session {e.Session}, password {Of(e.Password)})",
        Reply e => $" (zxid {Zxid(e.Zxid)}{Details(e.Result)})",
        SendServer { Message: Forward m } => $" (identities {string.Join(", ", m.Identities)})",
        _ => "",
    };

    public static string Of(Blob blob) => blob.IsNone ? "none" : $"[{Convert.ToHexString(blob.Span)}]";

    /// <summary>Writes a zxid as its epoch and its counter, both in hexadecimal, such as <c>2.1f</c>.</summary>
    public static string Zxid(long zxid) => zxid < 0 ? $"{zxid}" : $"{zxid >> LogEntry.CounterBits:x}.{(uint)zxid:x}";

    /// <summary>Replaces each character that a terminal may not show with a code such as <c>\u001f</c>.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Select(c => c is >= ' ' and <= '~' or '“' or '”' ? $"{c}" : $"\\u{(int)c:x4}"));

    private static string Of(Request request) => request switch
    {
        CreateRequest r when !r.Acl.Equals(AclList.Open) => $"{r} with the ACL [{r.Acl}]",
        MultiRequest r => $"multi [{string.Join("; ", r.Operations.Select(Of))}]",
        AuthRequest r => $"{r} {Encoding.UTF8.GetString(r.Credentials.Span)}",
        SetWatchesRequest r => $"setWatches since zxid {Zxid(r.SeenZxid)}" + WatchList("data", r.Data)
            + WatchList("exists", r.Exist) + WatchList("child", r.Child) + WatchList("persistent", r.Persistent)
            + WatchList("recursive", r.PersistentRecursive),
        _ => $"{request}",
    };

    private static string Of(Operation operation) => operation switch
    {
        Barrier => "a successful transaction",
        Fail { At: >= 0 } o => $"the error {o.Error} in operation {o.At + 1}",
        Fail o => $"the error {o.Error}",
        _ => $"{operation}",
    };

    private static string WantedSession(ConnectRequested i) =>
        i.Session == SessionId.None ? $"a new session with a timeout of {i.TimeoutMs} ms" : $"session {i.Session}";

    private static string Cause(Header header)
    {
        if (header.Connection != ConnectionId.None) return $"request {header.Xid} of client {header.Connection}";
        return header.Session == SessionId.None ? "an emptied container" : $"the expiry of session {header.Session}";
    }

    private static string WatchList(string kind, ImmutableArray<string> paths) =>
        string.Concat(paths.Select(path => $", {kind} watch on {path}"));

    private static string Details(Result result) => result switch
    {
        CreatedResult r => $", {r.Stat}",
        StatResult r => $", {r.Stat}",
        DataResult r => $", data {Of(r.Data)}, {r.Stat}",
        AclResult r => $", {r.Stat}",
        ChildrenResult r => $", children [{string.Join(", ", r.Names)}], {r.Stat}",
        PathsResult r => $", paths [{string.Join(", ", r.Paths)}]",
        MultiResult r => string.Concat(r.Results.Select(Details)),
        _ => "",
    };
}
