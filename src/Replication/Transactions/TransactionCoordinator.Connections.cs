namespace Reference.Replication.Transactions;

/// <summary>The rule that tells a producer's transactions apart where they share an epoch. A producer repeats a request
/// only after it has given up its connection, so whatever still arrives on that one is late.</summary>
public partial class TransactionCoordinator
{
    /// <summary>Returns whether the producer may have replaced a request's connection. One from an earlier term may
    /// have been replaced by a connection to the coordinator in between.</summary>
    [Rule("TXN-FENCE-2")]
    private static bool IsOnReplacedConnection(TransactionsState s, TransactionRequest i)
    {
        var entry = s.Of(i.Id);
        if (ConnectionOfOwner(entry, i) is not (> 0 and var connection)) return false;
        return entry.Connection == 0
            ? i is EndRequested && connection <= s.LastConnection
            : connection < entry.Connection;
    }

    /// <summary>A new instance may have connected before its predecessor did.</summary>
    [Rule("TXN-FENCE-2")]
    private static TransactionsState NoteConnection(TransactionsState s, TransactionRequest i)
    {
        var entry = s.Of(i.Id);
        var latest = i is InitRequested { Current: null } init
            ? init.Connection
            : Math.Max(entry.Connection, ConnectionOfOwner(entry, i));
        return latest == entry.Connection ? s : s.With(i.Id, entry with { Connection = latest });
    }

    /// <summary>Returns 0 for a request that the producer's epoch decides about.</summary>
    private static long ConnectionOfOwner(TransactionEntry entry, TransactionRequest input) => input switch
    {
        AddRequested i when i.Producer == entry.Stored?.Producer => i.Connection,
        EndRequested { RaisesEpoch: false } i when i.Producer == entry.Stored?.Producer => i.Connection,
        _ => 0,
    };
}
