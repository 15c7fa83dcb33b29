namespace Reference.Wire.Protocol;

internal static partial class ServedVersions
{
    private static string? OfCoordinator(ApiKey key) => key switch
    {
        ApiKey.OffsetCommit => "0-7",
        ApiKey.OffsetFetch => "0-5",
        ApiKey.FindCoordinator => "0-2",
        ApiKey.JoinGroup => "0-5",
        ApiKey.Heartbeat => "0-3",
        ApiKey.LeaveGroup => "0-3",
        ApiKey.SyncGroup => "0-3",
        ApiKey.DescribeGroups => "0-4",
        ApiKey.ListGroups => "0-2",
        ApiKey.InitProducerId => "0-1",
        ApiKey.DeleteGroups => "0-1",
        ApiKey.OffsetDelete => "0",
        _ => null,
    };
}
