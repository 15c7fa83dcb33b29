namespace Reference.Coordination;

public partial class Server
{
    internal const int PingXid = -2;

    private Step OnLinkMoved(ServerState s, LinkMoved i)
    {
        if (!s.IsInEpoch) return new(s, [], "this server belongs to no epoch");
        if (s.Leadership is null && i.Peer != s.Leader) return new(s, [], "the link doesn't lead to the leader");

        if (s.Leadership is { } l && i.BringsWrites) s = s with { Leadership = PauseTimeouts(l, i.Peer, i.At) };
        return AnswerWaitingPings(s);
    }

    /// <summary>Lets pings overtake the writes that they wait for, so that their clients keep the connection. A client
    /// that has reconnected gets no response before its earlier writes are applied.</summary>
    [Rule("COORD-ORDER-4")]
    protected virtual Step AnswerWaitingPings(ServerState s)
    {
        var effects = ImmutableArray.CreateBuilder<Effect>(0);
        foreach (var c in s.Connections.Values)
        {
            if (c.Waiting is [] or [{ IsUnasked: true }, ..] || !c.Waiting.Any(IsPing)) continue;
            effects.AddRange(c.Waiting.Where(IsPing).Select(ping => Reply(s, c, ping.Xid, DoneResult.Instance)));
            s = With(s, c with { Waiting = [.. c.Waiting.Where(one => !IsPing(one))] });
        }
        return new(s, effects.DrainToImmutable());

        static bool IsPing(Pending one) => one is { Xid: PingXid, Request: PingRequest };
    }

    /// <summary>A server's session heartbeats queue behind the writes that it forwards. The leader extends that
    /// server's session deadlines by this delay.</summary>
    [Rule("COORD-SESSION-7")]
    protected virtual Leadership PauseTimeouts(Leadership l, ServerId server, Moment at)
    {
        var noted = l with { Delayed = l.Delayed.SetItem(server, at.NowMs) };
        if (!l.Delayed.TryGetValue(server, out var sinceMs)) return noted;

        var later = from due in l.Deadlines
                    where l.Owners.TryGetValue(due.Key, out var owner) && owner == server
                    let restarted = Deadline(l.Proposed.Sessions[due.Key].TimeoutMs, at)
                    select KeyValuePair.Create(due.Key, Math.Min(due.Value + at.NowMs - sinceMs, restarted));
        return noted with { Deadlines = l.Deadlines.SetItems(later) };
    }

    [Rule("COORD-SESSION-7")]
    private static ServerState EndDelay(ServerState s, ServerId reporter) =>
        s.Leadership is { } l && l.Delayed.ContainsKey(reporter)
            ? s with { Leadership = l with { Delayed = l.Delayed.Remove(reporter) } }
            : s;
}
