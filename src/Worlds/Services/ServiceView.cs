using Reference.Checking;
using Reference.Coordination;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

/// <summary>Draws and labels the servers, clients and sessions in a simulated run of the coordination
/// service.</summary>
/// <param name="servers">The number of servers. In a picture, the clients come after the servers.</param>
/// <param name="log">The transactions of the simulated run. Sessions are numbered in the order in which these
/// transactions create them.</param>
/// <param name="clientOf">Returns the index of the client that opened a connection.</param>
internal sealed class ServiceView(int servers, IEnumerable<Delivered> log, Func<ConnectionId, int> clientOf)
{
    private readonly List<SessionId> _sessions =
        [.. log.Where(d => d.Transaction.Operation is CreateSession).Select(d => d.Transaction.Header.Session)];

    public int NodeOf(ConnectionId connection) => servers + clientOf(connection) + 1;

    public string ClientName(ConnectionId connection) => $"client {Letter(clientOf(connection))}";

    public string Name(SessionId session) =>
        _sessions.IndexOf(session) is >= 0 and var index ? $"session {index + 1}" : "new session";

    /// <summary>Describes a transaction, as a phrase to display after the words "The leader proposes to".</summary>
    public string Purpose(Transaction transaction) => transaction.Operation switch
    {
        CreateSession => $"open {Name(transaction.Header.Session)}",
        CloseSession => $"end {Name(transaction.Header.Session)}",
        Create o => $"create {ShortPath(o.Path)}",
        Delete o => $"delete {ShortPath(o.Path)}",
        SetData o => $"write {ZnodeText(o.Path, o.Version)}",
        Check o => $"check {o.Path}",
        Multi o => Words.List(o.Operations.Select(part => Purpose(transaction with { Operation = part }))),
        Fail => "refuse a write",
        _ => "confirm a sync",
    };

    public NodePicture DrawServer(ServerState state, int i)
    {
        var (role, status) = state.Role switch
        {
            Role.Leading => (NodeRole.Leader, $"leads epoch {state.Epoch}"),
            Role.Following => (NodeRole.Follower, $"follows epoch {state.Epoch}"),
            _ => (NodeRole.Follower, "has no leader"),
        };
        var proposals = (state.Leadership?.Outstanding ?? []).Select(p => ZxidText(p.Applied.State.LastZxid));
        var watches = state.Watches.All.Select(watch => $"{Letter(clientOf(watch.Connection))} watches {watch.Path}");
        return new($"server {i + 1}", $"{i + 1}", role, status)
        {
            Memory = [.. Blocks(BlockKind.Entry, proposals), .. Blocks(BlockKind.Other, watches)],
            Disk =
            [
                new(BlockKind.Other, AppliedText(state)),
                .. Blocks(BlockKind.Entry, Znodes(Specification.Of(state.Committed))),
                .. Blocks(BlockKind.Other, state.Committed.Sessions.Keys.OrderBy(_sessions.IndexOf).Select(Name)),
            ],
        };
    }

    /// <summary>Draws a client. The argument <c>server</c> is the index of the client's server, or null if the client
    /// has no connection.</summary>
    public NodePicture DrawClient(int c, SessionId session, int? server, bool isWaiting) =>
        new($"client {Letter(c)}", Letter(c), NodeRole.Client,
            server is null ? "has no connection" : $"{(isWaiting ? "waits for" : "uses")} server {server + 1}")
        {
            Memory = session == SessionId.None ? [] : [new(BlockKind.Other, Name(session))],
        };

    /// <summary>Returns how much time a session has left, on a scale from 0 (expired) to 1 (<c>longestMs</c> or more).
    /// While the ensemble has no leader, sessions can't expire, so every open session gets 1. Returns null for
    /// <c>SessionId.None</c>.</summary>
    public static double? SessionLeft(SessionId session, ServerState leader, long nowMs, int longestMs)
    {
        if (session == SessionId.None) return null;
        if (leader.Leadership is not { } leadership) return leader.Committed.Sessions.ContainsKey(session) ? 1 : 0;
        return Math.Clamp((double)(leadership.Deadlines.GetValueOrDefault(session, nowMs) - nowMs) / longestMs, 0, 1);
    }

    /// <summary>Returns the diagram label for a server's last applied transaction.</summary>
    public static string AppliedText(ServerState state) => $"applied {ZxidText(state.Committed.LastZxid)}";

    public static IEnumerable<Block> Blocks(BlockKind kind, IEnumerable<string> texts) =>
        texts.Distinct().Select(text => new Block(kind, text));

    /// <summary>Returns the detailed state of a server as lines of text.</summary>
    public static IEnumerable<string> Dump(ServerState state, int i) =>
    [
        $"server {i + 1}: epoch {state.Epoch}, {state}",
        $"  data: {Specification.Of(state.Committed)}",
        .. state.Connections.Values.Select(connection => $"  connection {connection}"),
        .. state.Watches.All.Select(watch => $"  {watch.Connection} watches {watch.Path}"),
        .. state.TouchedSessions.Select(session => $"  session {session} was active since the last report"),
        .. state.Leadership?.Outstanding.Select(proposal => $"  proposed: {proposal.Transaction}") ?? [],
        .. state.Leadership?.Deadlines.Select(due => $"  session {due.Key} expires at {due.Value} ms") ?? [],
    ];
}
