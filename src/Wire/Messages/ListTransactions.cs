using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker for the transactional ids that it coordinates. An empty filter lets all of them
/// pass.</summary>
internal sealed class ListTransactionsRequest : Message, IMessage<ListTransactionsRequest>
{
    public string[] StateFilters = [];
    public long[] ProducerIdFilters = [];

    /// <summary>Lists only transactions that began more than this many milliseconds ago, unless it is
    /// negative.</summary>
    public long DurationFilter = -1;

    /// <summary>A regular expression that the whole transactional id must match.</summary>
    public string? TransactionalIdPattern;

    public static Layout<ListTransactionsRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.StateFilters },
        { Array(Long), m => ref m.ProducerIdFilters },
        { Long, m => ref m.DurationFilter, "1+" },
        { NullableText, m => ref m.TransactionalIdPattern, "2+" },
    };
}

internal sealed class ListTransactionsResponse : Message, IMessage<ListTransactionsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string[] UnknownStateFilters = [];
    public ListedTransaction[] Transactions = [];

    public static Layout<ListTransactionsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Array(Text), m => ref m.UnknownStateFilters },
        { Array(ListedTransaction.Layout), m => ref m.Transactions },
    };
}

internal sealed class ListedTransaction
{
    public string TransactionalId = "";
    public long ProducerId;
    public string State = "";

    public static Layout<ListedTransaction> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Long, m => ref m.ProducerId },
        { Text, m => ref m.State },
    };
}
