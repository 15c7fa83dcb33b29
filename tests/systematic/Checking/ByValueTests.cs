using System.Collections.Frozen;

namespace Reference.Systematic.Checking;

/// <summary>Tests how a protocol's states are compared and printed. Three votes make 8 sets, and 16 sequences.
/// </summary>
public class ByValueTests
{
    [Fact]
    public void Equal_sets_and_dictionaries_are_one_state_in_whatever_order_they_were_filled()
    {
        Check<ImmutableHashSet<int>>(8, "{1, 2, 3}", votes => [.. votes]);
        Check<HashSet<int>>(8, "{1, 2, 3}", votes => [.. votes]);
        Check<SortedSet<int>>(8, "{1, 2, 3}", votes => [.. votes]);
        Check(8, "{1, 2, 3}", votes => votes.ToFrozenSet());
        Check(8, "{1: [1], 2: [2], 3: [3]}", votes => votes.ToDictionary(v => v, v => new[] { v }));
        Check(8, "{1: a, 2: a, 3: a}", votes => votes.ToImmutableDictionary(v => v, _ => "a"));
    }

    [Fact]
    public void Equal_sequences_are_one_state()
    {
        Check(8, "[1, 2, 3]", votes => votes.Order().ToArray());
        Check(8, "[1, 2, 3]", votes => votes.Order().ToImmutableArray());
        Check(8, "[1, 2, 3]", votes => votes.Order().ToImmutableList());
        Check<IReadOnlyList<int>>(8, "[1, 2, 3]", votes => [.. votes.Order()]);
        Check(8, "[1, 2, 3]", votes => new Queue<int>(votes.Order()));
        Check(8, "[3, 2, 1]", votes => ImmutableStack.CreateRange(votes.Order()));
        Check(8, "[1, 2, 3]", votes => Sequence.Create<int>([.. votes.Order()]));
        Check(8, "[1, 2, 3]", votes => new ReadOnlyMemory<int>([.. votes.Order()]));
    }

    [Fact]
    public void The_order_within_a_sequence_counts() => Assert.Equal(16,
        new Voting<List<int>>([], (s, from, _) => [.. s, from]).Explore(TextWriter.Null).States);

    [Fact]
    public void Tuples_and_classes_are_compared_by_their_fields()
    {
        Check(8, "(3, {1, 2, 3})", votes => (votes.Length, votes.ToHashSet()));
        Check(8, "Tally { Count = 6, IsArmed = False }", votes => new Tally { Count = votes.Sum() });
    }

    [Fact]
    public void An_Equals_that_forgets_a_field_hides_no_state()
    {
        var protocol = new Voting<Careless>(new(0), (s, from, _) => new(s.Last * 10 + from), all => all[0].Last != 321);

        Assert.Equal("VOTES", protocol.Explore(TextWriter.Null).Violation?.Broken.Invariant);
    }

    [Fact]
    public void A_default_array_and_a_cycle_have_values_too()
    {
        Check(8, "default", _ => default(ImmutableArray<int>));
        Check(8, "[(cycle)]", _ =>
        {
            List<object> cycle = [];
            cycle.Add(cycle);
            return cycle;
        });
    }

    private static void Check<T>(int states, string text, Func<int[], T> collect)
    {
        var output = new StringWriter();

        Assert.Equal(states, Collecting(_ => true).Explore(TextWriter.Null).States);
        Collecting(all => all[0].Voters.Count < 3).Explore(output);
        Assert.Contains($"node 1 is Collected {{ Voters = {{1, 2, 3}}, Votes = {text} }}", output.ToString());

        Voting<Collected<T>> Collecting(Func<IReadOnlyList<Collected<T>>, bool> holds) => new(new([], collect([])),
            (s, from, _) => new(s.Voters.Add(from), collect([.. s.Voters, from])), holds);
    }

    private sealed record Collected<T>(ImmutableSortedSet<int> Voters, T Votes);

    private sealed record Careless(int Last)
    {
        public bool Equals(Careless? other) => true;

        public override int GetHashCode() => 0;
    }
}
