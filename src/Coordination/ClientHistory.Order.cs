namespace Reference.Coordination;

/// <summary>Checks that a client which has reconnected gets no response before its writes on the old connections have
/// taken effect.</summary>
public sealed partial record ClientHistory
{
    /// <summary>For each session, the connection on which the client most recently asked to resume the
    /// session.</summary>
    public ImmutableSortedDictionary<SessionId, ConnectionId> Newest { get; init; } =
        ImmutableSortedDictionary<SessionId, ConnectionId>.Empty;

    /// <summary>For each session, the last write that has succeeded.</summary>
    public ImmutableSortedDictionary<SessionId, (ConnectionId Connection, long Zxid)> LastWrites { get; init; } =
        ImmutableSortedDictionary<SessionId, (ConnectionId, long)>.Empty;

    /// <summary>Pending writes from a client's old connections that must now fail, because the client has already
    /// received a response on a newer connection.</summary>
    public ImmutableSortedSet<(ConnectionId Connection, int Xid)> Overtaken { get; init; } = [];

    private ClientHistory OrderWrite(Delivered d)
    {
        var (session, _, connection, xid, _) = d.Transaction.Header;
        if (d.Transaction.Operation is Fail or Barrier or CreateSession or CloseSession or DeleteContainer) return this;
        return Overtaken.Contains((connection, xid))
            ? WithViolation("COORD-INV-34", $"request {xid} on {connection} took effect at 0x{d.Zxid:x}, but session "
                + $"{session} had already got a response on a later connection")
            : this with { LastWrites = LastWrites.SetItem(session, (connection, d.Zxid)) };
    }

    private ClientHistory OrderReply(Reply e)
    {
        if (!Connections.TryGetValue(e.Connection, out var session)) return this;
        if (Newest.GetValueOrDefault(session) != e.Connection) return this;
        if (LastWrites.TryGetValue(session, out var last) && last.Connection != e.Connection && e.Zxid < last.Zxid)
            return WithViolation("COORD-INV-34", $"session {session} got a response at 0x{e.Zxid:x} on {e.Connection}, "
                + $"but its earlier write on {last.Connection} took effect at 0x{last.Zxid:x}");
        var earlier = Open.Where(o => o.Value.Session == session && o.Key.Connection != e.Connection);
        return this with { Overtaken = Overtaken.Union(earlier.Select(o => o.Key)) };
    }
}
