using Reference.Planning;

namespace Reference.Integration.Operating;

public sealed class PartitionPlanTests
{
    [Theory]
    [InlineData(30, 100, 7)]
    [InlineData(100, 45, 5)]
    [InlineData(500, 500, 1)]
    public async Task The_slower_of_producer_and_consumer_sets_the_minimum_partitions(double p, double c, int min)
    {
        var plan = await PartitionPlan.FindAsync(200, 3, n => Task.FromResult(new Throughput(n, n * p, n * c)));
        Assert.Equal((min, true), (plan.MinPartitions, plan.IsReached));
    }

    [Fact]
    public async Task A_plan_takes_more_partitions_if_the_formula_promises_too_much()
    {
        var plan = await Find(200e6, n => 100e6 * Math.Sqrt(n));
        Assert.Equal([1, 2, 4, 8], plan.Trials.Select(trial => trial.Partitions));
        Assert.Equal("Partitions for 200 MB/s: 8", plan.Explain().Last());
    }

    [Theory, InlineData(400e6), InlineData(1e15)]
    public async Task A_cluster_that_is_too_small_is_reported_with_what_it_reaches(double wanted)
    {
        var plan = await Find(wanted, n => Math.Min(100e6 * n, 250e6));
        Assert.False(plan.IsReached);
        Assert.Matches("too small .* reached 250 MB/s", plan.Explain().Last());
        Assert.Equal(4, plan.Trials.Length);
    }

    [Theory]
    [InlineData("200MB", 2e8), InlineData("1.5 gb/s", 1.5e9), InlineData("1KiB", 1024.0), InlineData("100", 100.0)]
    [InlineData("MB", null), InlineData("-1MB", null), InlineData("1,5MB", null), InlineData("8Mbit", null)]
    public void A_size_is_a_number_and_a_unit(string text, double? bytes) => Assert.Equal(bytes, ByteSize.Parse(text));

    private static Task<PartitionPlan> Find(double wanted, Func<int, double> written) =>
        PartitionPlan.FindAsync(wanted, 3, n => Task.FromResult(new Throughput(n, written(n), 1e9)));
}
