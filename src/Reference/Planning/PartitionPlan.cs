using static Reference.Planning.ByteSize;

namespace Reference.Planning;

/// <summary>Two measured rates for a topic, in bytes per second: how fast clients wrote records, and how fast they read
/// the records afterwards.</summary>
public sealed record Throughput(int Partitions, double Written, double Read)
{
    public double EndToEnd => Math.Min(Written, Read);
}

/// <summary>Calculates how many partitions a topic needs to reach a target throughput.</summary>
/// <param name="Wanted">The wanted throughput in bytes per second.</param>
/// <param name="Trials">One measurement for each number of partitions tried, starting with one partition.</param>
public sealed record PartitionPlan(double Wanted, ImmutableArray<Throughput> Trials)
{
    /// <summary>Adding partitions is an improvement only if it multiplies the throughput by at least this factor.
    /// Smaller gains may be noise.</summary>
    private const double MinGain = 1.1;

    private const int MaxPerBroker = 32;

    /// <summary>A lower bound on the number of partitions needed: the target throughput divided by the throughput of
    /// one partition, rounded up.</summary>
    public long MinPartitions => (long)Math.Ceiling(Wanted / Trials[0].EndToEnd);

    /// <summary>The measurement with the highest throughput.</summary>
    public Throughput Best => Trials.MaxBy(trial => trial.EndToEnd)!;

    /// <summary>Whether the best measured throughput is at least as high as the throughput that the user
    /// wants.</summary>
    public bool IsReached => Best.EndToEnd >= Wanted;

    /// <summary>Finds out how many partitions a topic needs to reach the <c>wanted</c> throughput with a margin of
    /// 10 %. The search measures the throughput with more and more partitions, up to 32 per broker. It gives up early
    /// if two measurements in a row fail to beat the best result by 10 %.</summary>
    /// <remarks>The throughput of one partition gives the first estimate, <see cref="MinPartitions"/>. The estimate can
    /// be too low, because partitions share processors, disks and networks.</remarks>
    public static async Task<PartitionPlan> FindAsync(double wanted, int brokers, Func<int, Task<Throughput>> measure)
    {
        var plan = new PartitionPlan(wanted, [await measure(1)]);
        var max = MaxPerBroker * brokers;
        var next = plan.MinPartitions <= max ? (int)plan.MinPartitions : brokers;
        next = Math.Max(next, 2);
        for (var noGain = 0; plan.Best.EndToEnd < MinGain * wanted && next <= max && noGain < 2; next *= 2)
        {
            var trial = await measure(next);
            noGain = trial.EndToEnd < MinGain * plan.Best.EndToEnd ? noGain + 1 : 0;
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
            + $"needs at least {CountText(MinPartitions)}.";
        yield return "If your consumers are slower than c, divide t by the speed of one consumer.";
        if (IsReached)
        {
            if (Best.Partitions > MinPartitions)
                yield return $"A topic with {CountText(MinPartitions)} was too slow, or had less than 10 % in reserve.";
            yield return $"A topic with {CountText(Best.Partitions)} carried {PerSecond(Best.EndToEnd)}.";
            yield return $"Partitions for {PerSecond(Wanted)}: {Best.Partitions}";
            yield break;
        }
        yield return "Add brokers or try compression. If this machine is the limit, run plan on a faster machine.";
        yield return $"This cluster is too small for {PerSecond(Wanted)}: it reached {PerSecond(Best.EndToEnd)}, with "
            + $"{CountText(Best.Partitions)}.";
    }

    public static string CountText(long partitions) => partitions == 1 ? "1 partition" : $"{partitions:N0} partitions";
}
