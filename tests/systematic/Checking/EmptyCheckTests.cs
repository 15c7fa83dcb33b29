using Reference.Checking.Messaging;
using Effect = Reference.Checking.Messaging.Protocol<int, string>.Send;
using Step = Reference.Kernel.Step<int, Reference.Checking.Messaging.Protocol<int, string>.Send>;

namespace Reference.Systematic.Checking;

/// <summary>Tests that the model checker rejects vacuous checks, and only those.</summary>
public class EmptyCheckTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void An_Eventually_or_Sometimes_property_that_holds_in_the_initial_state_is_rejected()
    {
        Refuses("DONE .* first state.* EventuallyAlways.* LeadsTo", new Goals(eventually: n => n[1] == 0));
        Refuses("\"seen\" .* first state", new Goals(sometimes: n => n[1] == 0));
        Passes(new Goals(eventually: n => n[1] == 1, sometimes: n => n[1] == 1));
    }

    [Theory]
    [InlineData("never ends a read", "node 2's read never ends")]
    [InlineData("node 3 never ends a read", "node 3's read never ends")]
    [InlineData("never answers a read", "node 2's read never ends")]
    [InlineData("never ends a read of 1", "read never ends once node 1 has answered 1")]
    [InlineData("reports no read", "no result depends on")]
    public void A_linearizability_check_is_rejected_if_reads_never_complete_or_are_not_recorded(
        string flaw, string reason) =>
        Refuses(reason, new Register(flaw));

    [Fact]
    public void An_operation_may_stay_incomplete_after_a_crash_or_a_lost_message() =>
        Passes(new Register("") { LosesMessages = true, MaxCrashes = 1 });

    [Fact]
    public void The_linearizability_report_mentions_an_operation_that_a_client_abandons()
    {
        Assert.Matches("linearizable, but node .'s read can stay open", Passes(new Register("is busy")));
        Assert.DoesNotContain("open", Passes(new Register("") { LosesMessages = true }));
    }

    [Fact]
    public void A_handler_that_discards_an_effect_is_rejected_even_if_other_steps_return_that_effect()
    {
        Refuses("drops the result of Timer", Ticking(_ => { Pair.Timer("t"); return new(1, []); }));
        Refuses("drops the result of CancelTimer", new Cancelling());
        Refuses("drops the result of new Send", Ticking(_ => { new Effect(2, "m"); return new(1, []); }));
        Refuses("drops the result of Then", Ticking(step => { step.Then(Pair.Timer("t")); return step; }));
#pragma warning disable CA2009 // This is the mistake.
        Refuses("drops the result of Add", Ticking(step => { step.Effects.Add(Pair.Timer("t")); return step; }));
#pragma warning restore CA2009
    }

    [Fact]
    public void A_handler_that_adds_an_effect_to_a_list_that_it_never_returns_is_rejected()
    {
        Refuses("drops the result of Timer", Ticking(step =>
        {
            List<Effect> effects = [];
            if (step.Effects.Length > 0) return step.Then([.. effects]);
            effects.Add(Pair.Timer("t"));
            return step;
        }));
        Refuses("drops the result of Timer", Ticking(step =>
        {
            ImmutableArray<Effect> effects = [];
            if (step.Effects.Length > 0) return new(1, effects);
            effects = effects.Add(Pair.Timer("t"));
            return step;
        }));
        Refuses("drops the result of new Send", Ticking(step =>
        {
            List<Effect> effects = [];
            Array.ForEach([1, 2], node => effects.Add(new(node, "m")));
            return step;
        }));
        Refuses("drops the result of new List", Ticking(step =>
        {
            Pair.Fill([]);
            return step;
        }));
    }

    [Fact]
    public void A_handler_that_discards_a_LINQ_query_of_effects_is_rejected()
    {
#pragma warning disable CA1806 // This is the mistake.
        Refuses("of Select", Ticking(step => { Enumerable.Range(1, 2).Select(n => new Effect(n, "m")); return step; }));
#pragma warning restore CA1806
    }

    [Fact]
    public void A_mistake_in_a_branch_that_a_flag_disables_is_not_rejected()
    {
        Passes(new Switchable(dropsTimer: false, countsFromZero: false) { MaxCrashes = 1 });
        Refuses("drops the result of Timer", new Switchable(dropsTimer: true, countsFromZero: false));
        Refuses("compares node with 0", new Switchable(dropsTimer: false, countsFromZero: true));
    }

    [Fact]
    public void An_effect_that_is_returned_only_under_a_condition_does_not_count_as_discarded()
    {
        Passes(Ticking(step => Pair.Timer("u") is var retry && step.State > 1 ? step.Then(retry) : step));
        Passes(Ticking(step =>
        {
            List<Effect> effects = [Pair.Timer("u")];
            Pair.Fill(effects);
            Emit(new(2, "n"));
            return step.Then(state => new(state, state > 1 ? [.. effects, .. Retries()] : []));

            void Emit(Effect effect) => effects.Add(effect);
        }));

        static IEnumerable<Effect> Retries()
        {
            yield return Pair.Timer("v");
        }
    }

    [Fact]
    public void Effects_may_be_filtered_wrapped_queued_or_made_in_advance()
    {
        Passes(Ticking(step => step.Then([.. new Effect[] { new(1, "n") }.Where(e => e.To != 1)])));
        Passes(Ticking(step => step.Then(new Effect(2, "n") with { Message = "m" })));
        Passes(Ticking(step => step.Then(new Effect(2, $"[{new Effect(2, "n").Message}]"))));
        Passes(Ticking(step =>
        {
            var (queue, spare) = (new Queue<Effect>([new(2, "m")]), new Effect(2, "m 2"));
            queue.Dequeue();
            return queue.Count > 0 ? step.Then(spare) : step;
        }));
    }

    [Fact]
    public void A_node_that_never_acts_is_rejected_unless_it_is_in_IdleNodes()
    {
        Refuses("node 1 and node 2 never act", new Pair(node => node == 3 ? [new(2, "m")] : []) { MaxCrashes = 1 });
        Refuses("node 2 never acts.* IdleNodes", new Pair(node => node == 1 ? [new(1, "m")] : []));
        Refuses("no message or timer has any effect", new Pair(node => [new(3 - node, "m")], step => new(0, [])));
        Passes(new Pair(node => node == 1 ? [new(1, "m")] : []) { Idle = [2] });
    }

    [Fact]
    public void A_node_that_ignores_every_message_is_reported_but_not_rejected() =>
        Assert.Contains("node 2 ignores every message",
            Passes(new Pair(node => node == 1 ? [new(1, "m"), new(2, "log")] : [], _ => new(0, []), only: "log")));

    [Fact]
    public void Explore_reports_that_a_protocol_has_no_properties() =>
        Assert.Contains("there is no property", Passes(Ticking(step => step)));

    [Fact]
    public void A_handler_that_assumes_zero_based_node_ids_is_rejected()
    {
        Refuses("CountingFromZero.Start compares node with 0", new CountingFromZero());
        Refuses("SwitchingFromZero.Receive compares node with 0", new SwitchingFromZero());
        Passes(new Guarding());
        Passes(new Renumbering());
    }

    [Fact]
    public void Explore_reports_a_violation_even_if_it_would_otherwise_reject_the_check_as_vacuous() =>
        Assert.Equal("DONE",
            new Goals(eventually: n => n[1] == 1, to: 1).Explore(TextWriter.Null).Violation?.Broken.Invariant);

    private static void Refuses(string reason, Protocol<int, string> protocol)
    {
        var output = new StringWriter();
        Assert.Matches(reason, Assert.ThrowsAny<InvalidOperationException>(() => protocol.Explore(output)).Message);
        Assert.DoesNotContain("every", $"{output}");
    }

    private static string Passes(Protocol<int, string> protocol)
    {
        var output = new StringWriter();
        Assert.True(protocol.Explore(output).Fixpoint);
        return $"{output}";
    }

    private static Pair Ticking(Func<Step, Step> onTimer) =>
        new(node => node == 1 ? [new(2, "m"), Pair.Timer("t")] : [], onTimer, only: "t");

    /// <summary>A node's state becomes 1 when it receives anything.</summary>
    private class Pair(Func<int, Effect[]> start, Func<Step, Step>? change = null, string? only = null)
        : TimedProtocol<int, string>(nodes: 2)
    {
        public int[] Idle { get; init; } = [];

        public override IReadOnlyList<int> IdleNodes => Idle;

        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [];

        public static Effect Timer(string message) => SetTimer(message, Second);

        public static void Fill(List<Effect> effects) => effects.Add(new(2, "m"));

        public override Step Start(int node) => new(0, [.. start(node)]);

        public override Step Receive(int node, int state, int from, string message) =>
            change is not null && (only ?? message) == message ? change(new(1, [])) : new(1, []);
    }

    private sealed class Goals(
        Func<IReadOnlyList<int>, bool>? eventually = null, Func<IReadOnlyList<int>, bool>? sometimes = null, int to = 2)
        : Pair(node => node == 1 ? [new(to, "m")] : [])
    {
        public override IReadOnlyList<ProgressProperty<IReadOnlyList<int>>> Eventually =>
            eventually is null ? [] : [new("DONE", "it is done", eventually)];

        public override IReadOnlyList<Reachable<IReadOnlyList<int>>> Sometimes =>
            sometimes is null ? [] : [new("seen", sometimes)];
    }

    private sealed class Cancelling() : Pair(node => [Timer("t")])
    {
        public override Step Receive(int node, int state, int from, string message)
        {
            CancelTimer("t");
            return new(1, []);
        }
    }

    private sealed class CountingFromZero() : Pair(_ => [])
    {
        public override Step Start(int node) => new(0, node == 0 || node == 1 ? ToAll("m") : []);
    }

    private sealed class SwitchingFromZero() : Pair(node => [new(3 - node, "m")])
    {
        public override Step Receive(int node, int state, int from, string message) => node switch
        {
            0 => new(5, []),
            1 => new(6, []),
            2 => new(Enumerable.Range(1, 2).Count(other => other != node), []),
            _ => throw new ArgumentException($"there is no node {node}"),
        };
    }

    private sealed class Switchable(bool dropsTimer, bool countsFromZero) : Pair(_ => [])
    {
        public override Step Start(int node)
        {
            if (dropsTimer) Timer("t");
            return new(0, (countsFromZero ? node == 0 : node == 1) ? ToAll("m") : []);
        }
    }

    private sealed class Renumbering() : Pair(_ => [])
    {
        public override Step Start(int node)
        {
            node--;
            return Start(isFirst: node == 0);
        }

        private Step Start(bool isFirst) => new(0, isFirst ? ToAll("m") : []);
    }

    private sealed class Guarding() : Pair(_ => [])
    {
        public override Step Start(int node) =>
            node == 0 ? throw new ArgumentException($"there is no node {node}") : new(0, node > 0 ? ToAll("m") : []);
    }

    /// <summary>Node 1 holds a counter. The others add 1 to it with a write, and then read it.</summary>
    private sealed class Register(string flaw) : TimedProtocol<int, string>(nodes: 3)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<int>>> Invariants => [];

        public override SequentialObject<string> Linearizable => SequentialObject<string>.Of(0,
            (value, operation) => operation == "write" ? (value + 1, "ok") : (value, $"{value}"));

        public override int AfterCrash(int node, int state) => state;

        public override Step Start(int node) => new(0, node == 1 ? [] : [BeginOperation("write"), new(1, "write")]);

        public override Step Restart(int node, int state) => new(state, []);

        public override Step Receive(int node, int state, int from, string message) => message switch
        {
            "write" => new(state + 1, [new(from, "ok")]),
            "read" when flaw == "is busy" && state == 1 => new(state, [new(from, "busy")]),
            "busy" => new(2, []),
            "1" when flaw == "never ends a read of 1" => new(2, []),
            "read" => new(state, flaw == "never answers a read" ? [] : [new(from, $"{state}")]),
            "ok" when flaw == "reports no read" => new(1, [EndOperation("ok"), new(1, "read")]),
            "ok" => new(1, [EndOperation("ok"), BeginOperation("read"), new(1, "read")]),
            _ when flaw is "never ends a read" or "reports no read" || flaw == $"node {node} never ends a read" =>
                new(2, []),
            _ => new(2, [EndOperation(message)]),
        };
    }
}
