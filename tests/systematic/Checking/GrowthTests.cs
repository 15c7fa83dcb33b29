using Reference.Checking;
using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

/// <summary>Tests what a search says about a protocol that has endlessly many states.</summary>
public class GrowthTests
{
    [Fact]
    public void A_stopped_search_names_the_counter_and_no_bounded_field()
    {
        var report = Report(new Endless(voter => voter with { Term = voter.Term + 1, Phase = (voter.Phase + 1) % 5 }));

        Assert.Contains("still growing: Term in a node's state (31 values, the latest is 30)", report);
        Assert.DoesNotContain("Phase", report);
        Assert.DoesNotContain("in flight", report);
    }

    [Fact]
    public void A_stopped_search_names_the_messages_that_pile_up() => Assert.Contains(
        "still growing: messages in flight (up to 31, of which 31 are Ping)", Report(new Endless(v => v, copies: 2)));

    [Fact]
    public void A_stopped_search_names_the_collection_that_grows() => Assert.Contains(
        "still growing: Votes in", Report(new Endless(voter => voter with { Votes = [.. voter.Votes ?? [], 1] })));

    [Fact, Trait("Tier", "Full")]
    public void Heartbeats_pile_up_without_a_bound_on_their_delay() =>
        Assert.Contains("messages in flight", Report(new Heartbeat(TimeSpan.FromDays(1))));

    [Fact]
    public void A_long_search_shows_its_progress_and_still_calls_the_watcher()
    {
        var (output, watched) = (new StringWriter(), 0);
        var network = new Network<Voter, Ping>(new Endless(voter => voter with { Term = voter.Term + 1 }));
        var bounds = new Bounds(MaxDepth: 30) { Watch = progress => watched = progress.Depth };

        new NetworkSearch("votes", _ => network, new(0, true, bounds), output) { SecondsBetweenReports = 0 }.Run();

        Assert.Matches(@"votes: 21 states so far, depth 20, \d+ s; still growing: Term", output.ToString());
        Assert.Equal(30, watched);
    }

    private static string Report<TState, TMessage>(Protocol<TState, TMessage> protocol)
        where TState : notnull where TMessage : notnull
    {
        var output = new StringWriter();
        protocol.Explore(output, new(MaxDepth: 30));
        return output.ToString();
    }

    private sealed record Voter(int Term, int Phase, int[]? Votes);

    private sealed record Ping;

    private sealed class Endless(Func<Voter, Voter> next, int copies = 1) : Protocol<Voter, Ping>(nodes: 1)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<Voter>>> Invariants => [];

        public override Step<Voter, Send> Start(int node) => new(new(0, 0, null), [new(1, new())]);

        public override Step<Voter, Send> Receive(int node, Voter state, int from, Ping message) =>
            new(next(state), [.. Enumerable.Repeat(new Send(1, message), copies)]);
    }
}
