namespace Reference.Broker.Settings;

/// <summary>Lists the topics that brokers use for their own data. Normal clients can read these topics, but can't write
/// to them.</summary>
public static class InternalTopics
{
    /// <summary>The topic that stores the members and the committed offsets of consumer groups.</summary>
    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>The topic that stores the producer and the latest transaction of each transactional id.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>Only clients with this client id can write to internal topics, as in Kafka.</summary>
    public const string AdminClientId = "__admin_client";

    /// <summary>Returns whether brokers use this topic for their own data.</summary>
    public static bool Contains(string topic) => topic is ConsumerOffsets or TransactionState;
}
