using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>The estimated cost of a request in the broker's <see cref="Hosting.Backlog"/>.</summary>
internal static class RequestWeight
{
    public const long OfAll = 64 << 20, OfTurn = 1 << 20;

    /// <summary>One array element in a request takes about as long to process as this many bytes of records.</summary>
    private const long OfEntry = 16 << 10;

    /// <summary>Inter-broker transaction requests are exempt, because client requests wait for them. So are JoinGroup
    /// and SyncGroup, which wait for other members.</summary>
    public static long Of(Message request, int bytes, long entries) =>
        request is WriteTxnMarkersRequest or AddPartitionsToTxnRequest { Transactions: [_, ..] }
            or JoinGroupRequest or SyncGroupRequest
            ? 0
            : bytes + OfEntry * (1 + entries);
}
