using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

public class LinearizationsTests
{
    /// <summary>Each word is a node, and then <c>(</c> with an operation, <c>)</c> with a result, or a crash. The
    /// operation 0 reads a counter, and others add to it.</summary>
    [Theory]
    [InlineData("1(5 2(0 2)0 1)5", true), InlineData("1(5 2(0 2)5", true), InlineData("1(5 1)5 2(0 2)0", false)]
    [InlineData("1(5 2(0 2)5 3(0 3)0", false), InlineData("1(5 2(0 3(0 2)5 3)0", true)]
    [InlineData("1(1 2(1 1)2 2)1", true), InlineData("1(1 2(1 1)1 2)1", false)]
    [InlineData("1(5 1! 1(0 1)0 1(0 1)5", true), InlineData("1(5 1! 1(0 1)5 1(0 1)0", false)]
    public void Each_operation_takes_effect_once_between_its_beginning_and_its_end(string history, bool isRight) =>
        Assert.Equal(isRight, After(history).Contradiction is null);

    [Theory, InlineData("1(1 1(2", "one operation at a time"), InlineData("1(1 1)1 1)1", "has none open")]
    public void A_client_that_reports_nonsense_is_told_so(string history, string advice) =>
        Assert.Contains(advice, Assert.Throws<InvalidOperationException>(() => After(history)).Message);

    [Theory, InlineData(false, null), InlineData(true, "LINEARIZABLE")]
    public void A_counter_is_linearizable_until_a_request_is_repeated(bool repeats, string? broken) =>
        Assert.Equal(broken, WaitingTests.Check(new Counter { RepeatsMessages = repeats }).Violation?.Broken.Invariant);

    [Fact]
    public void A_check_without_operations_is_refused() => Assert.Contains("no operation ever ends",
        Assert.ThrowsAny<InvalidOperationException>(() => new Counter(nodes: 1).Explore(TextWriter.Null)).Message);

    private static Linearizations After(string history)
    {
        var handlers = new Handlers<int, int>(new Counter());
        return history.Split(' ').Aggregate(new Linearizations(handlers, handlers.FirstValue!), (past, word) =>
            word[1] == '!' ? past.AfterCrash(word[0] - '0') : past.After(word[0] - '0', new(
                word[1] == '(' ? EffectKind.BeginOperation : EffectKind.EndOperation, 0, Number(word[2] - '0'), null)));

        Known Number(int value) => handlers.Take(Handler.Start, value + 1).State;
    }

    /// <summary>Node 1 adds up what the others send. Their state is their number less 1 while they wait.</summary>
    private sealed class Counter(int nodes = 3) : Protocol<int, int>(nodes)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [];

        public override IReadOnlyList<int> SymmetricNodes => [.. Enumerable.Range(2, Nodes - 1)];

        public override SequentialObject<int> Linearizable =>
            SequentialObject<int>.Of(0, (sum, more) => (sum + more, sum + more));

        public override Step<int, Send> Start(int node) =>
            new(node - 1, node > 1 ? [BeginOperation(1), new(1, 1)] : []);

        public override Step<int, Send> Receive(int node, int s, int from, int number) => node == 1
            ? new(s + number, [new(from, s + number)])
            : new(0, s > 0 ? [EndOperation(number)] : []);
    }
}
