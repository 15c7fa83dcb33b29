namespace Reference.Conformance.Kafka;

/// <summary>The rows of spec/departures.md that a conversation can meet.</summary>
internal static class KafkaDepartures
{
    public static readonly ImmutableArray<Departure> All =
    [
    ];
}
