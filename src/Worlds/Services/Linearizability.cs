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
/// <remarks>The check uses neither logs nor zxids, so it is an independent test of the invariants in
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
        var times = history.Select(call => (call.SentAt, call.AnsweredAt)).ToList();
        return LinearizationSearch.Succeeds(first, times, (now, i) => Apply(now, history[i]), s => Fingerprint.Of(s));
    }

    private static (Specification After, bool Fits) Apply(Specification now, ClientCall call)
    {
        var (after, outcome) = call.Request is WriteRequest write
            ? now.Apply(call.Session, write, 0)
            : (now, now.Read(call.Request));
        return (after, call.AnsweredAt == int.MaxValue || outcome == call.Outcome);
    }
}
