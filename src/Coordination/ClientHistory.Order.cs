namespace Reference.Coordination;

/// <summary>This part checks that a session's new connection doesn't overtake the writes of its old ones.</summary>
public sealed partial record ClientHistory
{
    /// <summary>For each session, the last connection on which its client has asked to resume it.</summary>
    public ImmutableSortedDictionary<SessionId, ConnectionId> Newest { get; init; } =
        ImmutableSortedDictionary<SessionId, ConnectionId>.Empty;

    /// <summary>For each session, the last write that has succeeded.</summary>
    public ImmutableSortedDictionary<SessionId, (ConnectionId Connection, long Zxid)> LastWrites { get; init; } =
        ImmutableSortedDictionary<SessionId, (ConnectionId, long)>.Empty;

    /// <summary>The writes that must never succeed, because a later connection has got a response without
    /// them.</summary>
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
