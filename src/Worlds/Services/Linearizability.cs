using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>A client's request and the response to it, with the times at which both happened.</summary>
/// <param name="Session">The session of the client.</param>
/// <param name="Request">A write, or a read that directly follows a sync.</param>
/// <param name="SentAt">The time of the request, or of the sync before it.</param>
/// <param name="AnsweredAt">The time of the response, or <see cref="int.MaxValue"/> if there was none.</param>
/// <param name="Outcome">The contents of the response, if there was one.</param>
public sealed record ClientCall(SessionId Session, Request Request, int SentAt, int AnsweredAt, Outcome Outcome);

/// <summary>Checks whether client requests are linearizable. Each request must appear to take effect at a single
/// moment, after it was sent and before it was answered.</summary>
/// <remarks>The check tries all orders of the requests (Wing and Gong, "Testing and verifying concurrent objects",
/// 1993). It skips an order if the same requests have already led to the same state (Lowe, "Testing for
/// linearizability", 2017). The check uses neither logs nor zxids, so it is an independent test of the invariants in
/// <see cref="ClientHistory"/>.</remarks>
public static class Linearizability
{
    /// <summary>Returns whether the requests in a history are linearizable. A request without a response may have taken
    /// effect at any later time, or never.</summary>
    /// <exception cref="ArgumentException">The history has more than 64 requests.</exception>
    public static bool Holds(Specification first, IReadOnlyList<ClientCall> history)
    {
        if (history.Count > 64)
            throw new ArgumentException("the history must have at most 64 requests", nameof(history));
        ulong required = 0;
        for (var i = 0; i < history.Count; i++)
            if (history[i].AnsweredAt != int.MaxValue) required |= 1ul << i;
        return Search(first, history, 0, required, []);
    }

    private static bool Search(Specification now, IReadOnlyList<ClientCall> history, ulong done, ulong required,
        HashSet<(ulong, ulong)> seen)
    {
        if ((required & ~done) == 0) return true;
        if (!seen.Add((done, Fingerprint.Of(now)))) return false;

        // A request that was sent after the response to another request can't come before that one.
        var horizon = int.MaxValue;
        for (var i = 0; i < history.Count; i++)
            if ((done >> i & 1) == 0) horizon = Math.Min(horizon, history[i].AnsweredAt);
        for (var i = 0; i < history.Count; i++)
        {
            var call = history[i];
            if ((done >> i & 1) != 0 || call.SentAt > horizon) continue;
            var (after, outcome) = call.Request is WriteRequest write
                ? now.Apply(call.Session, write, 0)
                : (now, now.Read(call.Request));
            if ((call.AnsweredAt == int.MaxValue || outcome == call.Outcome)
                && Search(after, history, done | 1ul << i, required, seen))
                return true;
        }
        return false;
    }
}
