namespace Reference.Wire.Protocol;

internal static partial class ServedVersions
{
    private static string? OfPartition(ApiKey key) => key switch
    {
        ApiKey.Produce => "0-11",
        ApiKey.Fetch => "0-17",
        ApiKey.ListOffsets => "0-9",
        ApiKey.DeleteRecords => "0-2",
        ApiKey.OffsetForLeaderEpoch => "0-4",
        ApiKey.AlterReplicaLogDirs => "0-2",
        ApiKey.DescribeLogDirs => "0-4",
        ApiKey.DescribeProducers => "0",
        _ => null,
    };
}
