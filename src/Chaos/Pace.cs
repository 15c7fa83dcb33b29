namespace Reference.Chaos;

/// <summary>Says how busy the test clients are.</summary>
/// <param name="RecordsPerSecond">How many records all producers together send in a second.</param>
/// <param name="ZnodeMs">How long a ZooKeeper client pauses between two operations.</param>
/// <param name="PollMs">How long a consumer pauses between two polls.</param>
/// <param name="TopicMs">How long the administrator pauses before it creates the next topic.</param>
public sealed record Pace(int RecordsPerSecond, int ZnodeMs = 5, int PollMs = 0, int TopicMs = 1000)
{
    /// <summary>Can lengthen the pauses of producers, consumers and ZooKeeper clients. The function takes the usual
    /// pause in milliseconds, and returns the pause to make now.</summary>
    public Func<long, long> Stretch { get; init; } = ms => ms;
}
