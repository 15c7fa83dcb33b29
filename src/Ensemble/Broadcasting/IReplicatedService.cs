using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>What a <see cref="BroadcastLoop"/> replicates. Except for <see cref="InputFor"/>, all members run on the
/// loop, and an exception stops the server.</summary>
internal interface IReplicatedService
{
    /// <summary>The last transaction that the service's state contains.</summary>
    Zxid Applied { get; }

    /// <summary>Describes the state in the server's log.</summary>
    object Summary { get; }

    /// <summary>Applies the next committed transaction. An empty one is ZAB's own, and changes nothing.</summary>
    void Deliver(Zxid zxid, Payload transaction);

    /// <summary>Returns the state as it is at this call. Another thread reads the parts while the loop goes
    /// on.</summary>
    IEnumerable<ReadOnlyMemory<byte>> Snapshot();

    /// <summary>Replaces the state with the leader's snapshot.</summary>
    void Restore(Zxid zxid, ReadOnlyMemory<byte> snapshot);

    /// <inheritdoc cref="Zab.Activate"/>
    void Activate(int epoch, NodeId leader);

    /// <inheritdoc cref="Zab.Depose"/>
    void Depose(string why);

    /// <summary>Returns the transaction that carries a change which the config files ask for.</summary>
    ReadOnlyMemory<byte> TransactionFor(Zab.Reconfig.ProposeChange change) => default;

    /// <summary>Returns when the leader made a transaction, if transactions say so.</summary>
    long? WallMsOf(Payload transaction) => null;

    /// <summary>Returns whether the state may hold something that clients have stored, once these transactions are
    /// applied too.</summary>
    bool HasUserData(IEnumerable<(Zxid Zxid, Payload Txn)> undelivered, bool countsDeleted) =>
        Applied != Zxid.Zero || undelivered.Any();

    /// <summary>Handles an input from <see cref="BroadcastLoop.Add"/> or <see cref="InputFor"/>.</summary>
    void Take(object input);

    /// <summary>Handles a message from the service of another server.</summary>
    void Receive(NodeId from, object message);

    /// <inheritdoc cref="Coordination.LinkMoved" path="/summary"/>
    void LinkMoved(NodeId peer, bool bringsWrites)
    {
    }

    /// <inheritdoc cref="Coordination.LinkEnded" path="/summary"/>
    void LinkEnded(NodeId peer)
    {
    }

    /// <summary>Returns the input for one of the service's alarms. It runs on the timer's thread.</summary>
    object InputFor(object alarm) => alarm;

    /// <summary>Lets other threads see the state after a batch of inputs, before anything of that batch is
    /// sent.</summary>
    void Publish()
    {
    }

    /// <summary>Sends the responses of a batch of inputs, after the batch's messages and writes have started.</summary>
    void Flush()
    {
    }
}
