namespace Reference.Coordination;

/// <summary>The conditions that the coordination service must eventually meet after all faults have stopped.</summary>
public static class ServiceProgress
{
    /// <summary>Requires that a client eventually gets a session if it keeps trying. The requirement is met once the
    /// client has received a session id, and the server lists this session as connected.</summary>
    [Rule("COORD-LIVE-1")]
    public static readonly ProgressProperty<(ServerState Server, SessionId Confirmed)> ClientsGetIn =
        new("COORD-LIVE-1", "a client that keeps trying gets a session at any server that has a leader",
            p => p.Server.Attached.ContainsKey(p.Confirmed));

    [Rule("COORD-LIVE-2")]
    public static readonly ProgressProperty<Sequence<Pending>> RequestsAreAnswered =
        new("COORD-LIVE-2", "a client gets a response to every request, unless its connection closes",
            waiting => waiting.IsEmpty);

    [Rule("COORD-LIVE-3")]
    public static readonly ProgressProperty<IEnumerable<ServerState>> SilentSessionsEnd =
        new("COORD-LIVE-3", "if all clients fall silent, every server ends all sessions",
            servers => servers.All(s => s.Committed.Sessions.IsEmpty && s.Attached.IsEmpty));
}
