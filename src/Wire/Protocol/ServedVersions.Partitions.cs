namespace Reference.Wire.Protocol;

internal static partial class ServedVersions
{
    private static string? OfPartition(ApiKey key) => key switch
    {
        // Before release 2.12, librdkafka compresses records only if the broker offers version 0.
        ApiKey.Produce => "0-8",
        ApiKey.Fetch => "4-11",
        ApiKey.ListOffsets => "1-5",
        ApiKey.DeleteRecords => "0-1",
        ApiKey.OffsetForLeaderEpoch => "0-3",
        _ => null,
    };
}
