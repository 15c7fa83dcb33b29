using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Transactions;

/// <summary>What the explorer may leave out. <see cref="TransactionSetup"/> says where each reduction
/// applies.</summary>
internal sealed partial record TransactionWorld
{
    /// <summary>Once no fault is left that hits both producers or makes a server forget, some events may as well come
    /// first.</summary>
    private void KeepOneOrder(List<Move> moves)
    {
        if (!_setup.OrdersProducers || _faults with { LateMessages = 0 } != default) return;
        var dead = moves.FindIndex(IsDead);
        if (dead < 0)
        {
            KeepOneProducer(moves);
            return;
        }
        moves[0] = moves[dead];
        moves.RemoveRange(1, moves.Count - 1);
    }

    /// <summary>Returns whether an event brings a batch or marker that nobody awaits to a leader that refuses its
    /// epoch. Since epochs only rise, the leader would do the same at any later moment.</summary>
    /// <remarks>That isn't true of the coordinator, which holds even an outdated request while it writes.</remarks>
    public bool IsDead(Move move)
    {
        if (move.Kind != Deliver || InFlight(move) is not { Kind: MessageKind.Batch or MessageKind.Marker } m)
            return false;
        if (!m.IsLate && m.CoordinatorEpoch == _coordinator.Epoch) return false;
        var step = _cores.Replica.Take(_partitions[m.Partition].State, ProduceRequestOf(m));
        return ReferenceEquals(step.State, _partitions[m.Partition].State) && step.Effects is
            [AnswerProduce { Error: ReplicaError.InvalidProducerEpoch or ReplicaError.TransactionCoordinatorFenced }];
    }

    /// <summary>Without faults, two producers affect each other only through the order of their entries in a log. So
    /// if no next event of one producer appends anything, its events come first.</summary>
    private void KeepOneProducer(List<Move> moves)
    {
        for (var id = 0; id < _setup.Producers; id++)
        {
            var own = moves.FindAll(move => ProducerOf(move) == id);
            if (own.Count == 0 || own.Exists(MayAppend)) continue;
            moves.Clear();
            moves.AddRange(own);
            return;
        }
    }

    private int ProducerOf(Move move) => move.Kind switch
    {
        Send or Delay => move.Owner,
        Deliver or DelayMarker => Message.Of(move.Detail).Client,
        Commit or Retry => move.Other,
        _ => -1,
    };

    private bool MayAppend(Move move)
    {
        if (move.Kind is not (Send or Deliver)) return false;
        var message = move.Kind == Send ? _clients[move.Owner].Request(move.Owner, _setup) : InFlight(move);
        return message.Kind == MessageKind.Batch
            ? _cores.Replica.Take(_partitions[message.Partition].State, ProduceRequestOf(message)).Effects
                is not [VerifyTransaction]
            : message.Kind is MessageKind.Verified or MessageKind.Marker;
    }

    /// <summary>A partition's coordinator epochs matter only to a replaced coordinator's markers, and no more of those
    /// are sent. So the hash has, in place of the epochs, which of these markers they keep out.</summary>
    private void AddOutdatedMarkers(ref Fingerprint f)
    {
        foreach (var m in _inFlight)
        {
            if (m.Kind != MessageKind.Marker || m.CoordinatorEpoch == _coordinator.Epoch) continue;
            var (byLeader, byLog) = _partitions[m.Partition].Outdates(m);
            f.Add(byLeader);
            f.Add(byLog);
        }
    }

    /// <summary>Returns the sightings of those transactions of which more may be seen: the producer is still at them,
    /// or one of their records is on its way or not stable yet.</summary>
    private SeenTransactions Undecided()
    {
        var sightings = _seen.Sightings;
        foreach (var key in _seen.Sightings.Keys)
            if (_clients[LogEntry.ClientOf(key)].Transaction > LogEntry.TransactionOf(key) && !HasRecordsAhead(key))
                sightings = sightings.Remove(key);
        return new(sightings);
    }

    private bool HasRecordsAhead(long key)
    {
        foreach (var partition in _compared)
        {
            foreach (var entry in partition.Log) if (entry.IsRecord && entry.Key == key) return true;
            foreach (var message in partition.Waiting) if (IsRecordOf(message, key)) return true;
        }
        foreach (var message in _inFlight) if (IsRecordOf(message, key)) return true;
        return false;
    }

    private static bool IsRecordOf(Message m, long key) =>
        m.Kind == MessageKind.Batch && LogEntry.KeyOf(m.Client, m.Transaction) == key;
}
