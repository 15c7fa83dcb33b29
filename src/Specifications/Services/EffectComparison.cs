using Reference.Checking;
using Reference.Coordination;
using Barrier = Reference.Coordination.Barrier;

namespace Reference.Specifications.Services;

/// <summary>Compares the effects of a real server with the effects of its model. The order of two effects matters only
/// if they have the same receiver.</summary>
internal static class EffectComparison
{
    private static readonly Requirement ToClients = new("COORD-ORDER",
        "each client gets exactly the specified responses and watch events, in the specified order");

    private static readonly Requirement ToOthers = new("COORD-PREP",
        "a server proposes exactly the specified transactions, sends the specified messages, and sets its timers");

    private enum Receiver { Client, Server, Timer, Zab }

    /// <summary>Returns a proposal in which a <c>Barrier</c> stands for any successful operation. The real operation is
    /// checked later, by comparing the znodes of each server that applies it.</summary>
    public static Propose Proposal(Header header, Fail? refusal) =>
        new(new(header, (Operation?)refusal ?? new Barrier()));

    /// <summary>Returns the first difference between two lists of effects, or null if there is none.</summary>
    public static Broken? Compare(ImmutableArray<Effect> specified, ImmutableArray<Effect> actual)
    {
        var (expected, real) = (Normalize(specified), Normalize(actual));
        for (var i = 0; i < Math.Max(expected.Length, real.Length); i++)
        {
            var (one, other) = (expected.ElementAtOrDefault(i), real.ElementAtOrDefault(i));
            // Fingerprints cover the items of lists, which the equality of records doesn't.
            if (one is not null && other is not null && Fingerprint.Of(one) == Fingerprint.Of(other)) continue;
            var requirement = ReceiverOf(one ?? other!).Kind == Receiver.Client ? ToClients : ToOthers;
            return requirement.Check(false,
                () => $"the specification expects {Text(one)}, but the server's effect is {Text(other)}");
        }
        return null;
    }

    private static Effect[] Normalize(ImmutableArray<Effect> effects) =>
        [.. effects.Select(WithoutUnspecifiedParts).OrderBy(ReceiverOf)];

    private static Effect WithoutUnspecifiedParts(Effect effect) => effect switch
    {
        Close e => e with { Why = "for any reason" },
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

    private static string Text(Effect? effect) => effect switch
    {
        null => "nothing",
        Propose { Transaction: { Operation: Barrier, Header: var header } } =>
            $"a proposal of a successful write by {header}, with the time {header.WallMs}",
        AnswerConnect e => $"{e} with the password {Convert.ToHexString(e.Password.Span)}",
        Reply e => $"{e} {Details(e.Result)}",
        _ => $"{effect}",
    };

    private static string Details(Result result) => result switch
    {
        CreatedResult r => $"{r.Stat}",
        StatResult r => $"{r.Stat}",
        DataResult r => $"{Convert.ToHexString(r.Data.Span)} {r.Stat}",
        AclResult r => $"{r.Stat}",
        ChildrenResult r => $"{string.Join(", ", r.Names)} {r.Stat}",
        PathsResult r => string.Join(", ", r.Paths),
        MultiResult r => string.Join("; ", r.Results.Select(Details)),
        _ => "",
    };
}
