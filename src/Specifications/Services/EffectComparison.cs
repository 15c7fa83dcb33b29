using Reference.Checking;
using Reference.Coordination;
using Barrier = Reference.Coordination.Barrier;

namespace Reference.Specifications.Services;

/// <summary>Compares the effects that a server returns with the effects that its specification predicts. The order of
/// two effects matters only if they have the same target: the same client, server or timer, or the ZAB layer.</summary>
internal static class EffectComparison
{
    private static readonly Requirement ToClients = new("COORD-ORDER",
        "each client gets exactly the specified responses and watch events, in the specified order");

    private static readonly Requirement ToOthers = new("COORD-PREP",
        "a server proposes exactly the specified transactions, sends the specified messages, and sets its timers");

    private enum Receiver { Client, Server, Timer, Zab }

    /// <summary>Builds a simplified proposal for comparing a server with its specification. If the leader has refused
    /// the client's write, the proposal contains the error (<c>refusal</c>). Otherwise the proposal contains a
    /// placeholder (<c>Barrier</c>) instead of the real operation, because the comparison ignores znode
    /// changes.</summary>
    public static Propose Proposal(Header header, Fail? refusal) =>
        new(new(header, (Operation?)refusal ?? new Barrier()));

    /// <summary>Returns a failure if two lists of effects differ, and otherwise null.</summary>
    public static Broken? Compare(ImmutableArray<Effect> specified, ImmutableArray<Effect> actual)
    {
        foreach (var receiver in specified.Concat(actual).Select(ReceiverOf).Distinct())
        {
            var expected = specified.Where(effect => ReceiverOf(effect) == receiver);
            var real = actual.Where(effect => ReceiverOf(effect) == receiver);
            if (expected.Select(Hash).SequenceEqual(real.Select(Hash))) continue;
            var requirement = receiver.Kind == Receiver.Client ? ToClients : ToOthers;
            return requirement.Check(false, () => Difference([.. expected], [.. real]));
        }
        return null;
    }

    /// <remarks>Effects are compared by their hashes, because <c>Equals</c> doesn't compare the items of a list inside
    /// a record.</remarks>
    private static ulong Hash(Effect effect) => Fingerprint.Of(WithoutUnspecifiedParts(effect));

    private static Effect WithoutUnspecifiedParts(Effect effect) => effect switch
    {
        Close e => e with { Why = "" },
        Propose e => Proposal(e.Transaction.Header, e.Transaction.Operation as Fail),
        _ => effect,
    };

    private static (Receiver Kind, long Number) ReceiverOf(Effect effect) => effect switch
    {
        AnswerConnect e => (Receiver.Client, e.Connection.Value),
        Reply e => (Receiver.Client, e.Connection.Value),
        Notify e => (Receiver.Client, e.Connection.Value),
        Close e => (Receiver.Client, e.Connection.Value),
        SendServer e => (Receiver.Server, e.To.Value),
        SetAlarm e => (Receiver.Timer, (long)e.Alarm),
        _ => (Receiver.Zab, 0),
    };

    private static string Difference(Effect[] expected, Effect[] real)
    {
        var needsDetails = Briefly(expected).SequenceEqual(Briefly(real));
        if (expected.Length == 0) return $"the server {Text(real)}, but the specification doesn't expect this";
        return $"the specification expects that the server {Text(expected)}, "
            + $"but the server {(real.Length == 0 ? "doesn't" : Text(real))}";

        string Text(Effect[] effects) =>
            string.Join(" and then ", effects.Select(e => needsDetails ? Wording.InDetail(e) : Wording.Of(e)));

        static IEnumerable<string> Briefly(Effect[] effects) =>
            effects.Select(effect => Wording.Of(WithoutUnspecifiedParts(effect)));
    }
}
