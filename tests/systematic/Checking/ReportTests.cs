using Examples.Leases;
using Reference.Checking;

namespace Reference.Systematic.Checking;

/// <summary>Tests what the diagram of a failing run shows in a terminal.</summary>
public class ReportTests
{
    [Fact]
    public void A_report_names_the_nodes_shows_each_change_and_marks_the_node_that_broke_the_invariant()
    {
        var output = new StringWriter();
        new CarelessLease().Explore(output);
        var lines = $"{output}".Split(output.NewLine);
        var heads = lines.First(line => line.Contains("1: the server"));

        Assert.Equal(heads.IndexOf("client 3"), lines.Single(line => line.Contains("► breaks EXCLUSION")).IndexOf('►'));
        Assert.Contains("● state: Waiting → Holding", $"{output}");
        Assert.Contains("fact 1: the server is Granted", $"{output}");
    }

    [Fact]
    public void A_counterexample_saved_as_JSON_keeps_the_node_names()
    {
        var world = new CarelessLease().ToWorld("lease");
        var found = world.Explore(new(0, true, new())).Violation!.In("lease");
        var saved = Counterexample.Parse(Counterexample.Of(world.Make(true), found, "test").ToJson());

        Assert.Contains("participant 2 as client 2\n", Diagram.Mermaid(saved));
    }

    [Theory, InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(7)]
    public void Diagram_rows_wrap_at_120_columns_without_losing_words(int nodes)
    {
        var text = string.Join(' ', Enumerable.Repeat("word", 40));
        for (var node = 0; node <= nodes; node++)
            for (var from = 0; from <= (node == 0 ? 0 : nodes); from++)
            {
                var kind = from == 0 ? RunEventKind.Note : RunEventKind.Message;
                var rows = Diagram.Rows(new(1, kind, node, from, text, []), nodes).ToList();

                Assert.InRange(rows.Max(row => row.Length), 1, 120);
                Assert.Equal(40, string.Concat(rows).AsSpan().Count("word"));
            }
    }
}
