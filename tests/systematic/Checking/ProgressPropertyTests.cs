using Reference.Checking.Messaging;
using static Reference.Systematic.Checking.WaitingTests;

namespace Reference.Systematic.Checking;

/// <summary>Tests "leads to" and "eventually always".</summary>
public class ProgressPropertyTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory, InlineData(false, 0, null), InlineData(false, 1, "DECIDES"), InlineData(true, 1, null)]
    public void LeadsTo_finds_that_two_phase_commit_blocks_after_a_crash_unless_the_participant_retries(
        bool asksAgain, int crashes, string? broken)
    {
        var explored = Check(new Commit(asksAgain) { MaxCrashes = crashes, MaxDelay = Second });
        Assert.Equal((broken is null, broken), (explored.Fixpoint, explored.Violation?.Broken.Invariant));
    }

    [Fact]
    public void EventuallyAlways_fails_for_a_blocked_participant_although_it_held_initially() =>
        Assert.Equal("UNBLOCKED",
            Check(new OnlyUnblocked { MaxCrashes = 1, MaxDelay = Second }).Violation?.Broken.Invariant);

    /// <summary>Each letter is the state after one step, and the run goes on with the letters after the bar for ever.
    /// The properties are "p leads to q" and "eventually always not p".</summary>
    [Theory]
    [InlineData("-p-q|", true, true), InlineData("-pqp|", false, false), InlineData("-qp-|", false, true)]
    [InlineData("-|pq", true, false), InlineData("-pq|p-", false, false), InlineData("p|-", false, true)]
    [InlineData("-p|-q", true, true), InlineData("-|qp-", true, false)]
    public void LeadsTo_and_EventuallyAlways_are_evaluated_over_the_whole_run(
        string run, bool leadsTo, bool eventuallyAlways)
    {
        Assert.Equal(leadsTo, Check(new Scripted(run, isLeadsTo: true)).Fixpoint);
        Assert.Equal(eventuallyAlways, Check(new Scripted(run, isLeadsTo: false)).Fixpoint);
    }

    [Theory, InlineData("-q-|", "no run makes its first condition true"), InlineData("-b-|", "so is the second")]
    public void A_vacuously_true_LeadsTo_property_is_rejected(string run, string reason) => Assert.Contains(reason,
        Assert.ThrowsAny<InvalidOperationException>(() => Check(new Scripted(run, isLeadsTo: true))).Message);

    [Fact]
    public void An_EventuallyAlways_property_that_is_never_false_is_rejected() => Assert.Contains("NO-P is never false",
        Assert.ThrowsAny<InvalidOperationException>(() => Check(new Scripted("-q|", isLeadsTo: false))).Message);

    [Theory]
    [InlineData("-qp-|", true, "2      ► begins a wait for P-Q that never ends")]
    [InlineData("-p-pp|", false, "3      ► makes NO-P false")]
    public void The_report_marks_the_step_at_which_a_liveness_violation_begins(string run, bool isLeadsTo, string text)
    {
        var output = new StringWriter();
        new Scripted(run, isLeadsTo).Explore(output);
        Assert.Contains(text, $"{output}");
    }

    private enum Phase { Working, Prepared, Committed }

    /// <summary>A two-phase commit with one participant, which is node 2. Only its phase survives a crash.</summary>
    private class Commit(bool asksAgain) : TimedProtocol<Phase, string>(nodes: 2)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<Phase>>> Invariants => [];

        public override IReadOnlyList<LeadsToProperty<IReadOnlyList<Phase>>> LeadsTo { get; } =
            [new("DECIDES", "a prepared participant commits",
                whenever: nodes => nodes[1] == Phase.Prepared, eventually: nodes => nodes[1] == Phase.Committed)];

        public override IReadOnlyList<ProgressProperty<IReadOnlyList<Phase>>> EventuallyAlways { get; } =
            [new("UNBLOCKED", "no participant is prepared", nodes => !nodes.Contains(Phase.Prepared))];

        public override Step<Phase, Send> Start(int node) => new(Phase.Working, node == 1 ? [new(2, "prepare")] : []);

        public override Phase AfterCrash(int node, Phase state) => node == 2 ? state : Phase.Working;

        public override Step<Phase, Send> Restart(int node, Phase state) =>
            asksAgain && state == Phase.Prepared ? Receive(node, state, node, "ask") : new(state, []);

        public override Step<Phase, Send> Receive(int node, Phase state, int from, string message) => message switch
        {
            "prepare" or "ask" => new(Phase.Prepared,
                asksAgain ? [new(1, "yes"), SetTimer("ask", TimeSpan.FromSeconds(3))] : [new(1, "yes")]),
            "yes" => new(Phase.Committed, [new(2, "commit")]),
            _ => new(Phase.Committed, [CancelTimer("ask")]),
        };
    }

    private sealed class OnlyUnblocked() : Commit(asksAgain: false)
    {
        public override IReadOnlyList<LeadsToProperty<IReadOnlyList<Phase>>> LeadsTo => [];
    }

    /// <summary>The state is a position in the script. The letter b stands for both p and q.</summary>
    private sealed class Scripted(string run, bool isLeadsTo) : Protocol<int, string>(nodes: 1)
    {
        private readonly string _letters = run.Replace("|", "");

        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [];

        public override IReadOnlyList<LeadsToProperty<IReadOnlyList<int>>> LeadsTo => !isLeadsTo ? []
            : [new("P-Q", "", nodes => _letters[nodes[0]] is 'p' or 'b', nodes => _letters[nodes[0]] is 'q' or 'b')];

        public override IReadOnlyList<ProgressProperty<IReadOnlyList<int>>> EventuallyAlways =>
            isLeadsTo ? [] : [new("NO-P", "", nodes => _letters[nodes[0]] != 'p')];

        public override Step<int, Send> Start(int node) => new(0, [new(1, "next")]);

        public override Step<int, Send> Receive(int node, int at, int from, string next) =>
            at + 1 < _letters.Length ? new(at + 1, [new(1, next)])
            : run[^1] == '|' ? new(at, [])
            : new(run.IndexOf('|'), [new(1, next)]);
    }
}
