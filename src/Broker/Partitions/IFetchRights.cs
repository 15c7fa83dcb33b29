namespace Reference.Broker.Partitions;

/// <summary>What the sender of one fetch may read. The partitions ask for themselves, because a fetch session reads
/// topics that the request doesn't name.</summary>
internal interface IFetchRights
{
    /// <summary>Names the client. Only the same client may continue or close its fetch session.</summary>
    string Owner { get; }

    /// <summary>Stands for the ACLs that are in force. A right lasts as long as this is the same object.</summary>
    object Acls { get; }

    bool MayRead(string topic);
}
