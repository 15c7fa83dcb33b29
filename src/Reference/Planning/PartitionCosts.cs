namespace Reference.Planning;

/// <summary>The resource use and the delays measured for a topic with the given number of partitions.</summary>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="OpenFiles">The open files and sockets of the broker that has the most.</param>
/// <param name="Unavailable">The time from a broker's crash until all partitions accept records again.</param>
/// <param name="Latency">The median time that a record needs from the producer to the consumer.</param>
/// <param name="ProducerBytes">The size of a producer's buffers, with one batch for each partition.</param>
public sealed record PartitionCosts(int Partitions, int OpenFiles, TimeSpan Unavailable, TimeSpan Latency,
    long ProducerBytes)
{
    /// <summary>Lists four costs that grow with the number of partitions: open files, downtime after a crash, latency
    /// and producer memory. For each cost, the list gives the label and number format to print.</summary>
    public static readonly ImmutableArray<Cost> Kinds =
    [
        new("open files of a broker", "#,0", c => c.OpenFiles),
        new("unavailable after a crash", "#,0 ms", c => c.Unavailable.TotalMilliseconds),
        new("end-to-end latency", "#,0.0 ms", c => c.Latency.TotalMilliseconds),
        new("producer's memory", "#,0.0 MB", c => c.ProducerBytes / 1e6),
    ];
}

/// <summary>A cost that grows with the number of partitions, such as latency or the number of open files.</summary>
public sealed record Cost(string Name, string Format, Func<PartitionCosts, double> Value)
{
    public string Text(PartitionCosts costs) => Value(costs).ToString(Format);
}
