using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The values that Kafka's protocol sends when a field has no value.</summary>
internal static class Absent
{
    public const int Number = -1;

    public static EpochEnd EpochEnd => new(new(Number), Number);
}
