namespace Reference.Wire.Protocol;

/// <summary>The versions of each API that brokers serve. Clients receive this list, so it must not contain a version
/// that works only in part.</summary>
internal static partial class ServedVersions
{
    public static Versions Of(ApiKey key) =>
        (OfCluster(key) ?? OfPartition(key) ?? OfCoordinator(key)) is { } range ? Versions.Parse(range) : Versions.None;

    private static string? OfCluster(ApiKey key) => key switch
    {
        ApiKey.Metadata => "0-8",
        ApiKey.LeaderAndIsr => "3-4",
        ApiKey.StopReplica => "3",
        ApiKey.UpdateMetadata => "5-6",
        ApiKey.ControlledShutdown => "2",
        ApiKey.ApiVersions => "0-3",
        ApiKey.CreateTopics => "0-4",
        ApiKey.DeleteTopics => "0-3",
        ApiKey.DescribeConfigs => "0-2",
        ApiKey.AlterConfigs => "0-1",
        ApiKey.CreatePartitions => "0-1",
        ApiKey.IncrementalAlterConfigs => "0",
        _ => null,
    };
}
