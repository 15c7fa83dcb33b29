using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Transactions;

/// <summary>A batch of one record, or a marker, with the message that has brought it.</summary>
internal readonly partial record struct LogEntry(ProducerBatch Batch, int Client, int Transaction, int Value)
    : IFingerprinted
{
    /// <summary>Whether compaction has removed the entry. It keeps its place, so that checks know of it.</summary>
    public bool IsRemoved { get; init; }

    public bool IsPlain => Batch.ProducerId < 0;

    public bool IsRecord => Batch.Kind == BatchKind.Transactional;

    /// <summary>The number of its transaction among those of all clients.</summary>
    public long Key => KeyOf(Client, Transaction);

    public static long KeyOf(int client, int transaction) => (client << 8) | transaction;

    public static int ClientOf(long key) => (int)(key >> 8);

    public static int TransactionOf(long key) => (int)(key & 0xFF);
}

/// <summary>A partition's leader and its log, in which an entry's index is its offset.</summary>
/// <param name="State">The state of the real replica.</param>
/// <param name="Log">The batches and markers.</param>
/// <param name="Waiting">The requests that the replica hasn't answered yet.</param>
internal sealed partial record SimulatedPartition(
    ReplicaState State, ImmutableArray<LogEntry> Log, ImmutableArray<Message> Waiting) : IFingerprinted
{
    public static readonly BrokerId Follower = new(2);

    /// <summary>In a result of <see cref="From"/>, what the whole log says about each producer.</summary>
    public Producers? Logged { get; init; }

    public IEnumerable<ProducerBatch> Batches =>
        Log.Where(entry => !entry.IsPlain && !entry.IsRemoved).Select(entry => entry.Batch);

    public ReadsJudge ReadsJudge() => new(Log.Select(entry => entry.IsRemoved ? null : (ProducerBatch?)entry.Batch));

    /// <summary>Returns a replica that has just started with a log.</summary>
    public static SimulatedPartition Recover(Replica replica, ImmutableArray<LogEntry> log, long highWatermark)
    {
        var epochs = log.IsEmpty ? LeaderEpochs.Empty : LeaderEpochs.Of([new EpochStart(LeaderEpoch.First, 0)]);
        var stored = new ReplicaLog(epochs, 0, log.Length, log.Length, highWatermark);
        return new(replica.Recover(stored, new(MinInSync: 1), cleanly: true), log, []);
    }

    /// <summary>Returns the records of a read, and whether a consumer keeps each. Like a real one, it drops a
    /// producer's records from the start of a listed transaction to the next ABORT marker.</summary>
    public IEnumerable<(LogEntry Entry, bool IsKept)> Consume(
        StableRead read, ImmutableArray<AbortedTransaction> aborted)
    {
        var (listed, dropping) = (aborted, ImmutableArray<long>.Empty);
        for (var at = (int)read.From; at < Math.Min(read.UpTo, Log.Length); at++)
        {
            var entry = Log[at];
            if (entry.IsRemoved && entry.IsRecord) yield return (entry, false);
            if (entry.IsRemoved) continue;
            foreach (var begun in listed)
            {
                if (begun.FirstOffset > at) continue;
                (listed, dropping) = (listed.Remove(begun), dropping.Add(begun.ProducerId));
            }
            if (entry.Batch.Kind == BatchKind.Abort) dropping = dropping.RemoveAll(id => id == entry.Batch.ProducerId);
            if (entry.IsRecord) yield return (entry, !dropping.Contains(entry.Batch.ProducerId));
        }
    }

    /// <summary>Returns the marker that follows an entry of a transaction, or null if there is none yet.</summary>
    public LogEntry? MarkerAfter(int offset)
    {
        for (var at = offset + 1; at < Log.Length; at++)
            if (Log[at].Batch.IsMarker && Log[at].Batch.ProducerId == Log[offset].Batch.ProducerId) return Log[at];
        return null;
    }

    /// <summary>Returns whether compaction may remove an entry, if it has waited long enough.</summary>
    /// <remarks>Like a broker's compaction, it keeps each producer's last marker among the entries that it may change.
    /// A new leader finds the epochs there. No producer of a world is idle long enough to lose that marker.</remarks>
    public bool MayClean(Replica replica, int offset)
    {
        var (entry, index) = (Log[offset], TransactionIndex.Of(Batches));
        var upTo = replica.CompactableUpTo(State, index);
        if (entry.IsRemoved || entry.IsPlain || offset >= upTo) return false;
        if (entry.IsRecord) return index.IsAborted(entry.Batch);
        if (MarkerAfter(offset) is not { } next || next.Batch.BaseOffset >= upTo) return false;
        var hasBatches = Enumerable.Range(0, offset)
            .Any(at => Log[at] is { IsRecord: true, IsRemoved: false } && MarkerAfter(at) == entry);
        return replica.MayRemoveMarker(hasBatches, isExpired: true);
    }

    /// <summary>Returns whether the leader, and whether the log, knows a later coordinator than a marker's.</summary>
    public (bool Leader, bool Log) Outdates(Message marker)
    {
        var (id, epoch) = (marker.Producer.Id, marker.CoordinatorEpoch);
        return (State.Lead!.Producers?.States.GetValueOrDefault(id)?.CoordinatorEpoch > epoch,
            Log.Any(entry => entry.Batch.ProducerId == id && entry.Batch.CoordinatorEpoch > epoch));
    }

    /// <summary>Returns what remains to be compared once the entries below an offset have been judged: the producers,
    /// and the later records with the markers that end them. Offsets are left out, and so is each coordinator epoch
    /// that no count of retries belongs to.</summary>
    public SimulatedPartition From(long stable)
    {
        List<LogEntry> kept = [];
        foreach (var entry in Log.AsSpan()[(int)stable..])
            if (entry.IsRecord || kept.FindLast(last => last.Batch.ProducerId == entry.Batch.ProducerId).IsRecord)
                kept.Add(entry);
        var lead = State.Lead! with
        {
            EpochStart = kept.Count(entry => entry.Batch.BaseOffset < State.Lead.EpochStart),
            Producers = State.Lead.Producers is { } producers ? Stripped(producers, State.Lead.MarkerRetries) : null,
            Verifications = State.Lead.Verifications.Sort((a, b) => a.Token.CompareTo(b.Token)),
        };
        return new(State with { Log = ReplicaLog.Empty, HighWatermark = 0, Lead = lead },
            [.. kept.Select(entry => entry with { Batch = Stripped(entry.Batch) })],
            Waiting.Sort((a, b) => a.Token.CompareTo(b.Token)))
        {
            Logged = Stripped(ProducerRules.Standard.Of(Batches)),
        };
    }

    private static ProducerBatch Stripped(ProducerBatch batch) => batch with { BaseOffset = 0, CoordinatorEpoch = 0 };

    private static Producers Stripped(Producers producers, ImmutableSortedDictionary<long, int>? retries = null)
    {
        var states = producers.States;
        foreach (var (id, state) in producers.States)
            states = states.SetItem(id, state with
            {
                Batches = ImmutableArray.CreateRange(state.Batches, Stripped),
                TransactionStart = Math.Min(state.TransactionStart, 0),
                CoordinatorEpoch = retries?.ContainsKey(id) == true ? state.CoordinatorEpoch : 0,
                MarkerOffset = Math.Min(state.MarkerOffset, 0),
            });
        return new(states);
    }
}
