using Reference.Checking;
using Reference.Checking.Messaging;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Checking;

/// <summary>Tests "eventually" and "sometimes", and the faults of the network.</summary>
public class WaitingTests
{
    [Theory, InlineData(false, false, true), InlineData(false, true, false), InlineData(true, true, true)]
    public void Only_a_sender_that_retries_gets_past_a_loss(bool retries, bool loses, bool holds) => Assert.Equal(holds,
        Check(new Courier(retries) { LosesMessages = loses, RepeatsMessages = true }).Fixpoint);

    [Fact]
    public void The_manual_shows_this_protocol_and_its_dead_end()
    {
        var (page, drawing) = (Read("docs/libraries/protocols.md"), new StringWriter());
        new Courier(retries: false) { LosesMessages = true, RepeatsMessages = true }.Explore(drawing);

        Assert.Contains(Read("tests/systematic/Checking/Courier.cs").Split("Checking;\n\n")[1], page);
        Assert.Contains(page.Split("```")[5]["text\n".Length..], $"{drawing}".ReplaceLineEndings("\n"));

        static string Read(string file) => File.ReadAllText(Path.Combine(RuleIndex.Root(), file));
    }

    [Fact]
    public void A_search_that_a_bound_stops_proves_no_progress_and_says_what_would_help()
    {
        var output = new StringWriter();
        var explored = new Courier(retries: true) { LosesMessages = true }.Explore(output, new(MaxStates: 200));

        Assert.Equal((false, null), (explored.Fixpoint, explored.Violation));
        Assert.Contains("CONFIRMED is undecided", explored.Stopped);
        Assert.Contains("with RepeatsMessages", $"{output}");
    }

    [Fact]
    public void A_livelock_is_found_and_replays_although_its_nodes_are_symmetric() =>
        Assert.Equal(2, Check(new Rally()).Violation?.CycleLength);

    [Fact]
    public void A_goal_that_no_run_reaches_fails_only_at_a_fixpoint()
    {
        Assert.Equal("SOMETIMES", new Tally().Explore(TextWriter.Null).Violation?.Broken.Invariant);
        Assert.Null(new Tally().Explore(TextWriter.Null, new(MaxDepth: 1)).Violation);
    }

    [Fact]
    public void A_message_can_be_repeated_many_times_and_its_last_arrival_is_no_fault() =>
        Assert.Equal(["repeat at node 2", "repeat at node 2", "deliver at node 2"],
            Check(new Tally { RepeatsMessages = true }).Violation!.MoveNames);

    [Fact]
    public void With_time_a_message_arrives_at_most_twice()
    {
        var protocol = new LambdaProtocol(node => node == 1 ? [new(2, "m")] : []) { RepeatsMessages = true };
        Assert.True(protocol.Reaches(nodes => nodes[1] == "mm"));
        Assert.False(protocol.Reaches(nodes => nodes[1] == "mmm"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_timer_must_fire_unless_it_is_set_anew_for_ever(bool resets) =>
        Assert.Equal(resets, Check(new Snooze(resets) { MaxCrashes = 1 }).Violation is { CycleLength: > 0 });

    /// <summary>Searches with and without reductions, and repeats each failure.</summary>
    internal static Exploration Check<TState, TMessage>(Protocol<TState, TMessage> protocol)
        where TState : notnull where TMessage : notnull
    {
        var (world, bounds) = (protocol.ToWorld("test"), new Bounds(MaxStates: 20_000));
        Exploration[] both = [protocol.Explore(TextWriter.Null, bounds), world.Explore(new(7, Reduced: false, bounds))];
        Assert.All(both, explored => Assert.Null(explored.Stopped));
        Assert.Equal(both[0].Violation?.Moves.Length, both[1].Violation?.Moves.Length);
        foreach (var found in both.Select(explored => explored.Violation).OfType<Violation>())
        {
            var (broken, done) = world.Make(true).Replay(found.Moves);
            Assert.Equal((found.Broken.Invariant, found.Moves.Length), (broken?.Invariant, done.Length));
        }
        return both[0];
    }

    private sealed class Rally() : Protocol<bool, string>(nodes: 2)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<bool>>> Invariants => [];

        public override IReadOnlyList<ProgressProperty<IReadOnlyList<bool>>> Eventually =>
            [new("POINT", "node 1 scores", nodes => nodes[0])];

        public override IReadOnlyList<int> SymmetricNodes => [1, 2];

        public override Step<bool, Send> Start(int node) => new(false, node == 1 ? [new(2, "ball")] : []);

        public override Step<bool, Send> Receive(int node, bool s, int from, string ball) => new(s, [new(from, ball)]);
    }

    private sealed class Tally() : Protocol<int, string>(nodes: 2)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [new("FEW", "", n => n[1] < 3)];

        public override IReadOnlyList<Reachable<IReadOnlyList<int>>> Sometimes => [new("two", n => n[1] == 2)];

        public override Step<int, Send> Start(int node) => new(0, node == 1 ? [new(2, "add")] : []);

        public override Step<int, Send> Receive(int node, int count, int from, string add) => new(count + 1, []);
    }

    private sealed class Snooze(bool resets) : TimedProtocol<bool, string>(nodes: 1)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<bool>>> Invariants => [];

        public override IReadOnlyList<ProgressProperty<IReadOnlyList<bool>>> Eventually =>
            [new("AWAKE", "the alarm rings", nodes => nodes[0])];

        public override Step<bool, Send> Start(int node) =>
            new(false, [SetTimer("alarm", TimeSpan.FromSeconds(1)), new(1, "turn")]);

        public override Step<bool, Send> Receive(int node, bool s, int from, string message) =>
            message == "alarm" ? new(true, []) : resets ? Start(node) : new(s, [new(1, message)]);
    }
}
