namespace Reference.Wire.Protocol;

internal static partial class ServedVersions
{
    private static string? OfCoordinator(ApiKey key) => key switch
    {
        ApiKey.OffsetCommit => "0-9",
        ApiKey.OffsetFetch => "0-9",
        ApiKey.FindCoordinator => "0-6",
        ApiKey.JoinGroup => "0-9",
        ApiKey.Heartbeat => "0-4",
        ApiKey.LeaveGroup => "0-5",
        ApiKey.SyncGroup => "0-5",
        ApiKey.DescribeGroups => "0-5",
        ApiKey.ListGroups => "0-5",
        ApiKey.InitProducerId => "0-5",
        ApiKey.AddPartitionsToTxn => "0-5",
        ApiKey.AddOffsetsToTxn => "0-4",
        ApiKey.EndTxn => "0-4",
        ApiKey.WriteTxnMarkers => "0-1",
        ApiKey.TxnOffsetCommit => "0-4",
        ApiKey.DeleteGroups => "0-2",
        ApiKey.OffsetDelete => "0",
        ApiKey.DescribeTransactions => "0",
        ApiKey.ListTransactions => "0-1",
        _ => null,
    };
}
