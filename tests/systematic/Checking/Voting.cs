using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

internal sealed record Ballot<T>(T Votes);

/// <summary>A class that is mutable, and has neither <c>Equals</c> nor <c>ToString</c>.</summary>
internal sealed class Tally
{
    public int Count { get; set; }

    public bool IsArmed { get; init; }
}

/// <summary>Each of three nodes sends node 1 a message.</summary>
internal class Voting<T>(T start, Func<T, int, Tally, T> receive, Func<IReadOnlyList<T>, bool>? holds = null)
    : Protocol<T, Tally>(nodes: 3) where T : notnull
{
    public override IReadOnlyList<Invariant<IReadOnlyList<T>>> Invariants { get; } =
        [new("VOTES", "the votes are as they should be", holds ?? (_ => true))];

    public override Step<T, Send> Start(int node) => new(start, [new(1, new())]);

    public override Step<T, Send> Receive(int node, T state, int from, Tally message) =>
        new(receive(state, from, message), []);
}
