using static Reference.Planning.ByteSize;

namespace Reference.Planning;

/// <summary>How many bytes per second clients have written to a topic, and then read from it.</summary>
public sealed record Throughput(int Partitions, double Written, double Read)
{
    public double Carried => Math.Min(Written, Read);
}

/// <summary>Calculates how many partitions a topic needs to reach a target throughput.</summary>
/// <param name="Wanted">The wanted throughput in bytes per second.</param>
/// <param name="Trials">The measured topics. The first topic has one partition.</param>
public sealed record PartitionPlan(double Wanted, ImmutableArray<Throughput> Trials)
{
    /// <summary>The smallest gain in throughput that justifies more partitions. Smaller gains may be noise.</summary>
    private const double Worthwhile = 1.1;

    private const int MostPerBroker = 32;

    /// <summary>A lower bound on the number of partitions needed: the target throughput divided by the throughput of
    /// one partition, rounded up.</summary>
    public long AtLeast => (long)Math.Ceiling(Wanted / Trials[0].Carried);

    /// <summary>The measurement with the highest throughput.</summary>
    public Throughput Best => Trials.MaxBy(trial => trial.Carried)!;

    /// <summary>Whether the best measured throughput is at least as high as the throughput that the user
    /// wants.</summary>
    public bool IsReached => Best.Carried >= Wanted;

    /// <summary>Measures a topic's throughput with an increasing number of partitions. Stops when the throughput
    /// exceeds <c>wanted</c> by 10 %, or when adding partitions no longer raises it.</summary>
    /// <remarks>The formula max(t/p, t/c) gives the first number to try. The formula can promise too much, because
    /// partitions share processors, disks and networks.</remarks>
    public static async Task<PartitionPlan> FindAsync(double wanted, int brokers, Func<int, Task<Throughput>> measure)
    {
        var plan = new PartitionPlan(wanted, [await measure(1)]);
        var most = MostPerBroker * brokers;
        var next = plan.AtLeast <= most ? (int)plan.AtLeast : brokers;
        next = Math.Max(next, 2);
        for (var futile = 0; plan.Best.Carried < Worthwhile * wanted && next <= most && futile < 2; next *= 2)
        {
            var trial = await measure(next);
            futile = trial.Carried < Worthwhile * plan.Best.Carried ? futile + 1 : 0;
            plan = plan with { Trials = plan.Trials.Add(trial) };
        }
        return plan;
    }

    /// <summary>Returns sentences that explain how the recommended number of partitions was calculated. The last
    /// sentence gives the result.</summary>
    public IEnumerable<string> Explain()
    {
        var (p, c) = (Trials[0].Written, Trials[0].Read);
        yield return $"One partition takes in p = {PerSecond(p)} and gives out c = {PerSecond(c)}.";
        yield return $"For t = {PerSecond(Wanted)}, max(t/p, t/c) = max({Wanted / p:F2}, {Wanted / c:F2}), so a topic "
            + $"needs at least {Count(AtLeast)}.";
        yield return "If your consumers are slower than c, divide t by the speed of one consumer.";
        if (IsReached)
        {
            if (Best.Partitions > AtLeast)
                yield return $"A topic with {Count(AtLeast)} was too slow, or had less than 10 % in reserve.";
            yield return $"A topic with {Count(Best.Partitions)} carried {PerSecond(Best.Carried)}.";
            yield return $"Partitions for {PerSecond(Wanted)}: {Best.Partitions}";
            yield break;
        }
        yield return "Add brokers or try compression. If this machine is the limit, run plan on a faster machine.";
        yield return $"This cluster is too small for {PerSecond(Wanted)}: it reached {PerSecond(Best.Carried)}, with "
            + $"{Count(Best.Partitions)}.";
    }

    public static string Count(long partitions) => partitions == 1 ? "1 partition" : $"{partitions:N0} partitions";
}
