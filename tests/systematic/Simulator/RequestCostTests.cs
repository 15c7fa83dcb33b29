using Reference.Deterministic.Runs;
using Reference.Deterministic.Width;

namespace Reference.Systematic.Deterministic;

/// <summary>
/// Compares each request's cost with 50 and with 500 entries. The limits allow for noise from timers and buffer pools.
/// </summary>
[Trait("Tier", "Nightly")]
public class RequestCostTests
{
    private const int Few = 50, Many = 500, NoiseSteps = 250_000, NoiseBytes = 8_000_000;

    private static readonly Lazy<(string Request, RequestCost Few, RequestCost Many)[]> Costs = new(() =>
    {
        var run = RequestCostSimulation.Load();
        var few = run(Few);
        return [.. run(Many).Where(many => few.ContainsKey(many.Key)).Select(m => (m.Key, few[m.Key], m.Value))];
    });

    [Fact]
    public void A_request_with_10_times_the_entries_costs_at_most_15_times_the_steps_and_bytes() =>
        AssertAll((_, few, many) =>
            many.Steps <= 15 * few.Steps + NoiseSteps && many.Bytes <= 15 * few.Bytes + NoiseBytes);

    [Fact]
    public void A_single_entry_request_stays_cheap_in_a_larger_cluster() => AssertAll((request, few, many) =>
        !request.EndsWith(RequestScalingBenchmark.SingleEntrySuffix)
        || (many.Steps <= few.Steps + NoiseSteps && many.Bytes <= few.Bytes + NoiseBytes && many.Flushes < 60));

    /// <summary>A single write to the ensemble takes three flushes and eight sends.</summary>
    [Fact]
    public void Requests_with_many_entries_batch_their_round_trips_and_flushes() => AssertAll((request, _, many) =>
        many.Flushes <= Many * (0.5 + FlushesOfOwnFiles(request)) && many.Sends <= 3 * Many);

    [Fact, Trait("Rule", "LIMIT-LOOP-3")]
    public void No_request_runs_more_than_two_million_calls_and_loop_iterations_without_yielding() =>
        AssertAll((_, _, many) => many.LongestTurn <= 2_000_000);

    /// <summary>Returns the unavoidable flushes per partition: each replica flushes once for its records, five times
    /// for a new directory, and twice for a new leader epoch.</summary>
    private static int FlushesOfOwnFiles(string request) => request.Split(" of ")[0] switch
    {
        "Produce (first)" => 3 * (1 + 5),
        "Produce (to a new leader)" => 2 * (1 + 2),
        "Produce" or "Produce (verified)" or "Produce (adding)" or "EndTxn (abort)" or "EndTxn (commit)" => 3,
        "InitProducerId (one for each open transaction)" => 3,      // Each aborts, like an EndTxn.
        _ => 0,
    };

    private static void AssertAll(Func<string, RequestCost, RequestCost, bool> holds)
    {
        var broken = Costs.Value.Where(one => !holds(one.Request, one.Few, one.Many)).ToList();
        Assert.True(Costs.Value.Length > RequestArrayField.All.Length && broken is [], string.Join('\n', broken));
    }
}
