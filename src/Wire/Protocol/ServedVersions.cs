namespace Reference.Wire.Protocol;

/// <summary>The versions of each API that brokers serve. Clients receive this list, so it must not contain a version
/// that works only in part.</summary>
internal static partial class ServedVersions
{
    public static Versions Of(ApiKey key) =>
        (OfCluster(key) ?? OfPartition(key) ?? OfCoordinator(key)) is { } range ? Versions.Parse(range) : Versions.None;

    private static string? OfCluster(ApiKey key) => key switch
    {
        ApiKey.Metadata => "0-12",
        ApiKey.LeaderAndIsr => "3-7",
        ApiKey.StopReplica => "3-4",
        ApiKey.UpdateMetadata => "5-8",
        ApiKey.ControlledShutdown => "2-3",
        ApiKey.ApiVersions => "0-4",
        ApiKey.CreateTopics => "0-7",
        ApiKey.DeleteTopics => "0-6",
        ApiKey.DescribeAcls or ApiKey.CreateAcls or ApiKey.DeleteAcls => "0-3",
        ApiKey.DescribeConfigs => "0-4",
        ApiKey.AlterConfigs => "0-2",
        ApiKey.CreatePartitions => "0-3",
        ApiKey.ElectLeaders => "0-2",
        ApiKey.IncrementalAlterConfigs => "0-1",
        ApiKey.AlterPartitionReassignments => "0",
        ApiKey.ListPartitionReassignments => "0",
        ApiKey.DescribeClientQuotas or ApiKey.AlterClientQuotas => "0-1",
        ApiKey.SaslHandshake => "0-1",
        ApiKey.SaslAuthenticate => "0-2",
        ApiKey.DescribeUserScramCredentials or ApiKey.AlterUserScramCredentials => "0",
        ApiKey.DescribeCluster => "0-1",
        _ => null,
    };
}
