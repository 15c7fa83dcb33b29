using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

public class SymmetryTests
{
    [Fact]
    public void Symmetry_merges_states_and_keeps_the_verdict()
    {
        var (all, merged) = (WaitingTests.Check(new Lock("", [])), WaitingTests.Check(new Lock("", [2, 3, 4])));
        Assert.True(all.Fixpoint && merged.Fixpoint);
        Assert.InRange(merged.States, all.States / 6, all.States / 3);
    }

    [Fact]
    public void A_run_that_is_found_under_symmetry_is_shortest_and_replays() =>
        Assert.Equal(4, WaitingTests.Check(new Lock("grants twice", [2, 3, 4])).Violation?.Moves.Length);

    [Theory]
    [InlineData("favours node 4", "isn't symmetric.*Receive")]
    [InlineData("renames nothing", "isn't symmetric.*instead of")]
    [InlineData("forgets in renaming", "RenameState must change nothing but")]
    [InlineData("watches node 4", "the invariant ONE tells")]
    public void A_protocol_that_is_not_symmetric_is_refused(string flaw, string reason) =>
        Assert.Matches(reason, Refusal(new(flaw, [2, 3, 4])));

    [Theory, InlineData(0, 1), InlineData(2, 2), InlineData(4, 5)]
    public void Only_different_nodes_can_be_symmetric(int one, int other) =>
        Assert.Contains("from 1 to 4", Refusal(new("", [one, other])));

    private static string Refusal(Lock protocol) =>
        Assert.ThrowsAny<InvalidOperationException>(() => protocol.Explore(TextWriter.Null)).Message;

    /// <summary>Node 1 grants a lock to the first that asks. A node's state is the holder that it knows.</summary>
    private sealed class Lock(string flaw, int[] alike) : TimedProtocol<int, string>(nodes: 4)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants =>
            [new("ONE", "", n => flaw == "watches node 4" ? n[3] == 0 : n.Skip(1).Count(holder => holder > 0) < 2)];

        public override IReadOnlyList<int> SymmetricNodes => alike;

        public override int RenameState(int holder, Func<int, int> rename) =>
            flaw switch { "renames nothing" => holder, "forgets in renaming" => 0, _ => rename(holder) };

        public override Step<int, Send> Start(int node) => new(0, node > 1 ? [new(1, "ask")] : []);

        public override Step<int, Send> Receive(int node, int holder, int from, string message) =>
            message == "grant" ? new(node, [])
            : holder == 0 || flaw == "grants twice" || flaw == $"favours node {from}" ? new(from, [new(from, "grant")])
            : new(holder, []);
    }
}
