using System.Diagnostics;
using Reference.Checking;
using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

/// <summary>Tests that a search refuses code whose result it couldn't trust, and names the cause.</summary>
public class PurityTests
{
    private static int _delivered;

    [Fact]
    public void A_state_that_is_changed_in_place_is_refused_by_its_field()
    {
        Refuses("state.Votes", new Ballot<HashSet<int>>([]), (s, from) => s.Votes.Add(from));
        Refuses("state.Votes", new Ballot<List<int>>([]), (s, from) => s.Votes.Add(from));
        Refuses("state.Votes[1]", new Ballot<int[]>([0, 0]), (s, from) => s.Votes[1] = from);
        Refuses("state.Votes", new Ballot<int[,]>(new int[2, 2]), (s, from) => s.Votes[1, 1] = from);
        Refuses("state.Votes", new Ballot<Dictionary<int, bool>>([]), (s, from) => s.Votes[from] = true);
        Refuses("state.Votes", new Ballot<PriorityQueue<int, int>>(new()), (s, from) => s.Votes.Enqueue(from, 0));
        Refuses("state.Votes.Count", new Ballot<Tally>(new()), (s, _) => s.Votes.Count++);
        Refuses("state.Votes[0].Count", new Ballot<ImmutableArray<Tally>>([new()]), (s, _) => s.Votes[0].Count++);
        Refuses("state.Votes", new Ballot<IReadOnlyList<int>>(new List<int>()), (s, _) => ((List<int>)s.Votes).Add(1));
    }

    [Fact]
    public void A_builder_or_a_boxed_struct_that_is_changed_in_place_is_refused()
    {
        Refuses("state.Votes", new Ballot<ImmutableHashSet<int>.Builder>(ImmutableHashSet.CreateBuilder<int>()),
            (s, from) => s.Votes.Add(from));
        Refuses("state.Votes", new Ballot<IProgress<int>>(new LastVoter()), (s, from) => s.Votes.Report(from));
    }

    [Fact]
    public void A_message_that_is_changed_in_place_is_refused() =>
        Refuses("message.Count", new Voting<int>(0, (s, _, message) => s + message.Count++));

    [Fact]
    public void An_invariant_that_changes_a_state_is_refused() => Refuses("nodes[0].Votes",
        new Voting<Ballot<HashSet<int>>>(new([]), (s, _, _) => s, nodes => nodes[0].Votes.Add(1) || true));

    [Fact]
    public void State_outside_the_nodes_is_refused()
    {
        var (captured, random) = (0, new Random(1));

        Refuses("captured", new Voting<bool>(false, (_, _, _) => ++captured == 1000));
        Refuses("random", new Voting<bool>(false, (_, _, _) => random.Next() == 0));
        Refuses("_delivered", new Voting<bool>(false, (_, _, _) => ++_delivered == 1000));
        Refuses("_stored", new Forgetful());
    }

    [Fact]
    public void Clocks_and_random_numbers_are_refused_even_if_they_rarely_matter()
    {
        var shared = Random.Shared;

        Refuses("Random.Shared", new Voting<bool>(false, (_, _, _) => Random.Shared.Next() == 0));
        Refuses("Random.Shared", new Voting<bool>(false, (_, _, _) => shared.Next() == 0));
        Refuses("new Random()", new Voting<bool>(false, (_, _, _) => new Random().Next() == 0));
        Refuses("DateTime.UtcNow", new Voting<bool>(false, (_, _, _) => IsAncient()));
        Refuses("Stopwatch", new Voting<bool>(false, (_, _, _) => Stopwatch.GetTimestamp() == 0));
        Refuses("Guid.NewGuid", new Voting<Guid>(default, (_, _, _) => Guid.NewGuid()));
        Refuses("DateTime.UtcNow", new Voting<bool>(false, (s, _, _) => s, _ => !IsAncient()));

        static bool IsAncient() => DateTime.UtcNow.Year < 2000;
    }

    [Fact]
    public void Any_other_result_that_varies_is_refused() => Refuses("state.Votes",
        new Voting<Ballot<int>>(new(0), (_, _, _) => new(new object().GetHashCode())));

    [Fact]
    public void A_result_that_depends_on_the_order_within_a_set_is_refused() => Refuses("order",
        new Voting<Ballot<HashSet<int>>>(new([]),
            (s, from, _) => new(s.Votes.Count == 2 ? [s.Votes.First()] : [.. s.Votes, from])));

    [Fact]
    public void A_result_that_depends_on_which_object_holds_a_value_is_refused() => Refuses("reference",
        new Voting<Ballot<ImmutableHashSet<Tally>>>(new([]), (s, _, message) => new(s.Votes.Add(message))));

    [Fact]
    public void A_part_without_a_value_is_refused()
    {
        Refuses("state.Votes", new Voting<Ballot<object>>(new(new()), (s, _, _) => s));
        Refuses("state.Votes", new Voting<Ballot<Stream>>(new(new MemoryStream()), (s, _, _) => s));
    }

    [Fact]
    public void A_random_run_refuses_the_same() => Assert.Contains("state.Votes", Refusal(() =>
        new Voting<Ballot<List<int>>>(new([]), (s, from, _) => After(s, () => s.Votes.Add(from)))
            .ToWorld("votes").Make(false).Simulate(seed: 1, runs: 1)));

    [Fact]
    public void What_a_crash_changes_in_place_is_refused() => Refuses("AfterCrash", new Wiping { MaxCrashes = 1 });

    [Fact]
    public void Seeded_random_numbers_logs_and_marked_fields_are_accepted()
    {
        var (log, lazy) = (new StringWriter(), new Lazy<int>(() => 1));

        Assert.True(Explore(new Voting<int>(0, (_, from, _) => new Random(from).Next(3) + lazy.Value)).Fixpoint);
        Assert.True(Explore(new Voting<int>(0, (_, from, _) => After(1, () => log.Write(from)))).Fixpoint);
        Assert.True(Explore(new Counting()).Fixpoint);
    }

    [Fact]
    public void A_model_that_changes_a_state_is_refused()
    {
        var model = new Model((s, to) => to.Add(default, After(s, () => s.Count = 1)));

        Assert.Contains("state.Count", Refusal(() => Explorer.Run(model)));
    }

    [Fact]
    public void A_model_that_undoes_its_change_is_refused()
    {
        var model = new Model((s, to) =>
        {
            s.Count++;
            to.Add(default, s);
            s.Count--;
        });

        Assert.Contains("in place", Refusal(() => Explorer.Run(model)));
    }

    [Fact]
    public void A_model_that_is_not_deterministic_is_refused()
    {
        var calls = 0;
        var counting = new Model((_, to) => to.Add(default, new() { Count = calls++ % 2 }));
        var drawing = new Model((_, to) => to.Add(default, new() { Count = Random.Shared.Next() == 0 ? 1 : 0 }));

        Assert.Contains("deterministic", Refusal(() => Explorer.Run(counting)));
        Assert.Contains("Random.Shared", Refusal(() => Explorer.Run(drawing)));
    }

    [Fact]
    public void A_fingerprint_that_forgets_a_field_is_refused()
    {
        var model = new Model((s, to) => to.Add(default, s.IsArmed ? new() { Count = 1 } : new() { IsArmed = true }));

        Assert.Contains("state.IsArmed", Refusal(() => Explorer.Run(model)));
    }

    [Fact]
    public void A_world_that_changes_itself_is_refused() => Assert.Contains("_steps", Refusal(() =>
        ExploredWorld.Of("steps", "", () => new Stepping()).Explore(new(0, true, new()))));

    private static void Refuses<T>(string cause, T start, Action<T, int> change) where T : notnull =>
        Refuses(cause, new Voting<T>(start, (s, from, _) => After(s, () => change(s, from))));

    private static void Refuses<T>(string cause, Protocol<T, Tally> protocol) where T : notnull =>
        Assert.Contains(cause, Refusal(() => Explore(protocol)));

    private static string Refusal(Func<object> check) => Assert.ThrowsAny<InvalidOperationException>(check).Message;

    private static Exploration Explore<T>(Protocol<T, Tally> protocol) where T : notnull =>
        protocol.Explore(TextWriter.Null, new(MaxDepth: 20));

    private static T After<T>(T value, Action action)
    {
        action();
        return value;
    }

    private record struct LastVoter(int Node) : IProgress<int>
    {
        public void Report(int value) => Node = value;
    }

    private sealed class Forgetful() : Voting<int>(0, (s, _, _) => s)
    {
        private readonly List<int> _stored = [];

        public override Step<int, Send> Receive(int node, int state, int from, Tally message) =>
            After(base.Receive(node, state, from, message), () => _stored.Add(from));
    }

    private sealed class Counting() : Voting<int>(0, (_, _, _) => 1)
    {
        [NotInFingerprint("only statistics")]
        public int Calls { get; private set; }

        public override Step<int, Send> Receive(int node, int state, int from, Tally message) =>
            After(base.Receive(node, state, from, message), () => Calls++);
    }

    private sealed class Wiping() : TimedProtocol<Tally, Tally>(nodes: 1)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<Tally>>> Invariants => [];

        public override Step<Tally, Send> Start(int node) => new(new() { Count = 1 }, []);

        public override Step<Tally, Send> Receive(int node, Tally state, int from, Tally message) => new(state, []);

        public override Tally AfterCrash(int node, Tally state) => After(state, () => state.Count = 0);
    }

    private sealed class Model(Action<Tally, Successors<Tally>> expand) : IModel<Tally>
    {
        public IReadOnlyList<string> Kinds => ["step"];

        public IEnumerable<Tally> Initial => [new()];

        public ulong Fingerprint(in Tally state) => (ulong)state.Count + 1;

        public void Expand(in Tally state, Successors<Tally> to) => expand(state, to);
    }

    private sealed class Stepping : IWorld<Stepping>
    {
        private ulong _steps;

        public static IReadOnlyList<string> Kinds => ["step"];

        public static IReadOnlyList<string> Goals => [];

        public Broken? Broken => null;

        public ulong Reached => 0;

        public IReadOnlyList<string> Trail => [];

        public void Moves(List<Move> moves) => moves.Add(default);

        public Stepping After(Move move) => PurityTests.After(this, () => _steps = 1);

        public ulong Fingerprint(ulong seed) => _steps + 1;
    }
}
