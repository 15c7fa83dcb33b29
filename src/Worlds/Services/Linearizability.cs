using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>A client's request and the response to it, with the times at which both happened.</summary>
/// <param name="Session">The session of the client.</param>
/// <param name="Request">A write, or a read that directly follows a sync.</param>
/// <param name="Asked">The time of the request, or of the sync before it.</param>
/// <param name="Answered">The time of the response, or <see cref="int.MaxValue"/> if there was none.</param>
/// <param name="Outcome">The contents of the response, if there was one.</param>
public sealed record Happened(SessionId Session, Request Request, int Asked, int Answered, Outcome Outcome);

/// <summary>Checks whether client requests are linearizable. Each request must appear to take effect at a single
/// moment, after it was sent and before it was answered.</summary>
/// <remarks>The check tries all orders (Wing and Gong, "Testing and verifying concurrent objects", 1993). It remembers
/// which requests were done and which state they left (Lowe, "Testing for linearizability", 2017). The check knows
/// nothing of logs and zxids. So it shows for small histories whether the invariants of <see cref="ClientHistory"/>
/// miss anything.</remarks>
public static class Linearizability
{
    /// <summary>Returns whether the requests in a history are linearizable. A request without a response may have taken
    /// effect at any later time, or never.</summary>
    /// <exception cref="ArgumentException">The history has more than 64 requests.</exception>
    public static bool Holds(Specification first, IReadOnlyList<Happened> history)
    {
        if (history.Count > 64)
            throw new ArgumentException("the history must have at most 64 requests", nameof(history));
        ulong due = 0;
        for (var i = 0; i < history.Count; i++)
            if (history[i].Answered != int.MaxValue) due |= 1ul << i;
        return Search(first, history, 0, due, []);
    }

    private static bool Search(Specification now, IReadOnlyList<Happened> history, ulong done, ulong due,
        HashSet<(ulong, ulong)> seen)
    {
        if ((due & ~done) == 0) return true;
        if (!seen.Add((done, Fingerprint.Of(now)))) return false;

        // A request that was sent after the response to another request can't come before that one.
        var horizon = int.MaxValue;
        for (var i = 0; i < history.Count; i++)
            if ((done >> i & 1) == 0) horizon = Math.Min(horizon, history[i].Answered);
        for (var i = 0; i < history.Count; i++)
        {
            var one = history[i];
            if ((done >> i & 1) != 0 || one.Asked > horizon) continue;
            var (after, outcome) = one.Request is WriteRequest write ? now.Do(one.Session, write, 0)
                : (now, now.Read(one.Request));
            if ((one.Answered == int.MaxValue || outcome == one.Outcome)
                && Search(after, history, done | 1ul << i, due, seen)) return true;
        }
        return false;
    }
}
