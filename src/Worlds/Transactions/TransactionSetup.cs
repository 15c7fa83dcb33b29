using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Transactions;

/// <summary>The kinds of message that may be late.</summary>
[Flags]
internal enum Lateness
{
    Batches = 1,
    Ends = 2,
    Others = 4,
    All = Batches | Ends | Others,
}

/// <summary>How often each fault may still happen.</summary>
internal readonly partial record struct Faults : IFingerprinted
{
    public int Failovers { get; init; }

    /// <summary>A sender stops waiting and goes on, but its message still arrives, at any later moment.</summary>
    public int LateMessages { get; init; }

    /// <summary>A transaction times out while its producer is still at work.</summary>
    public int Timeouts { get; init; }

    /// <summary>The coordinator's log is slow: a write fails, or a held request reaches its limit.</summary>
    public int Stalls { get; init; }

    public int LeaderFailovers { get; init; }

    /// <summary>A second instance of producer 1 starts, while the first one goes on. At most 1.</summary>
    public int Restarts { get; init; }

    /// <summary>The coordinator forgets its unused ids, or a partition its idle producers.</summary>
    public int Expiries { get; init; }

    /// <summary>Compaction removes one batch or marker.</summary>
    public int Cleanings { get; init; }

    /// <summary>The group's input goes from the consumer of producer 1 to that of producer 2. At most 1.</summary>
    public int Rebalances { get; init; }

    /// <summary>The input's owner commits an offset outside any transaction.</summary>
    public int PlainCommits { get; init; }
}

/// <summary>The size and the faults of a <see cref="TransactionWorld"/>.</summary>
/// <param name="Producers">The transactional ids.</param>
/// <param name="Partitions">The partitions, to each of which every transaction writes one record.</param>
/// <param name="Transactions">The transactions of each producer.</param>
/// <param name="RaisesEpoch">Whether producers use the second step of KIP-890, or the protocol of Kafka 3.9.</param>
internal sealed record TransactionSetup(int Producers, int Partitions, int Transactions, bool RaisesEpoch)
{
    public Faults Faults { get; init; }

    public Lateness Late { get; init; } = Lateness.All;

    /// <summary>Whether each transaction processes the group's next input, and commits its offset.</summary>
    public bool HasGroup { get; init; }

    /// <summary>Whether a replaced coordinator of the group still answers OffsetFetch, as after a long pause.</summary>
    public bool KeepsDeposedGroup { get; init; }

    /// <summary>Whether a record is committed only once a follower has copied it, in a step of its own. A world with a
    /// group has no followers.</summary>
    public bool HasFollowers { get; init; }

    /// <summary>Whether the coordinator sees on which connection a request arrives. Each coordinator then runs on the
    /// same broker, which is the worst case.</summary>
    public bool HasConnections { get; init; }

    public short LastEpoch { get; init; } = short.MaxValue;

    /// <summary>The invariants to evaluate. An empty list selects all.</summary>
    public ImmutableArray<string> CheckedIds { get; init; } = [];

    /// <summary>Whether to use the three reductions below, where they apply.</summary>
    public bool Reduced { get; init; } = true;

    /// <summary>Whether states count as equal if their logs differ only in what nothing can read any more, such as the
    /// records below the last stable offset. Those have been judged, and the rules only compare offsets.</summary>
    public bool ForgetsStableRecords => Reduced && !HasGroup && !HasFollowers && Faults.Cleanings == 0;

    /// <summary>Whether only producer 1 has a late message. Where the producers are alike, any other would give the
    /// same runs under another name.</summary>
    public bool OnlyFirstIsLate => Reduced && !IsPlayed && !HasGroup && Faults is { LateMessages: 1, Restarts: 0 };

    /// <summary>Whether the events of different producers, and the arrival of refused messages, are tried in only one
    /// order where that can't matter.</summary>
    public bool OrdersProducers => !TriesAllOrders && ForgetsStableRecords && !IsPlayed && Producers > 1
        && LastEpoch == short.MaxValue && Faults is { LateMessages: <= 1, Restarts: 0, Expiries: 0 };

    /// <summary>Whether to do without <see cref="OrdersProducers"/>, which can hide wrong code.</summary>
    public bool TriesAllOrders { get; init; }

    /// <summary>Whether a user chooses the events.</summary>
    public bool IsPlayed { get; init; }

    public int Clients => Producers + Faults.Restarts;

    /// <summary>The partitions, including that of the group's offsets, which comes last.</summary>
    public int Logs => Partitions + (HasGroup ? 1 : 0);

    /// <summary>The producers, the coordinator, the partitions and a consumer.</summary>
    public int Nodes => Clients + Logs + 2;

    /// <summary>Describes the world in one line.</summary>
    public override string ToString()
    {
        (int Count, string Noun)[] faults =
        [
            (Faults.Failovers, "new coordinator"), (Faults.LateMessages, LateNoun), (Faults.Timeouts, "timeout"),
            (Faults.Stalls, "slow write"), (Faults.LeaderFailovers, "new leader"), (Faults.Restarts, "new instance"),
            (Faults.Expiries, "expiration"), (Faults.Cleanings, "compaction step"), (Faults.Rebalances, "rebalance"),
            (Faults.PlainCommits, "plain commit"), (LastEpoch < short.MaxValue ? LastEpoch : 0, "usable epoch"),
        ];
        return $"transactions {(RaisesEpoch ? "with an epoch each (KIP-890)" : "as in Kafka 3.9")}: "
            + $"{Words.Count(Producers, "producer")} with {Words.Count(Transactions, "transaction")}, "
            + $"{Words.Count(Partitions, "partition")}{(HasFollowers ? " with followers" : "")}"
            + (HasGroup ? ", a group's offsets" : "") + (HasConnections ? ", connections" : "")
            + (KeepsDeposedGroup ? ", a deposed coordinator that answers" : "")
            + string.Concat(faults.Where(f => f.Count > 0).Select(f => $", {Words.Count(f.Count, f.Noun)}"));
    }

    private string LateNoun => Late switch
    {
        Lateness.Batches => "late record",
        Lateness.Ends => "late EndTxn",
        Lateness.Others => "late marker or addition",
        _ => "late message",
    };
}

/// <summary>The real state machines that a <see cref="TransactionWorld"/> runs.</summary>
internal sealed record TransactionCores(TransactionCoordinator Coordinator, Replica Replica, Coordinator Groups)
{
    private const long LagMs = 50;

    private readonly SharedMemo<Objection?> _judged = new();

    public static TransactionCores Of(Rules rules, TransactionSetup setup) => new(
        rules.New<TransactionCoordinator>(
            new TransactionSettings(IdExpirationMs: 1, HoldMs: 1, LastEpoch: setup.LastEpoch)),
        rules.New<Replica>(new BrokerId(1), LagMs),
        rules.New<Coordinator>(new GroupSettings(InitialDelayMs: 0)));

    /// <summary>Judges each step of a leader only once, since a search takes it beside many other states.</summary>
    public Objection? Judge(ReplicaStep step, ImmutableArray<string> checks) =>
        _judged.Of(0, 0, (long)Fingerprint.Of(step.Input, Fingerprint.Of(step.Before)), step.Judge, checks);

    /// <summary>Judges each step of the coordinator only once.</summary>
    public Objection? Once(TransactionStep step, Func<TransactionStep, Objection?> judge) =>
        _judged.Of(1, 0, (long)Fingerprint.Of(step.Input, Fingerprint.Of(step.Before)), judge, step);

    /// <summary>Judges each read of a partition's log only once.</summary>
    public Objection? Once(int at, SimulatedPartition partition, StableRead read, Func<StableRead, Objection?> judge)
    {
        var seen = new Fingerprint(Fingerprint.Of(read, (ulong)partition.State.HighWatermark));
        seen.AddAll(partition.Log);
        return _judged.Of(2, at, (long)seen.Value, judge, read);
    }
}
