using System.Text.Json.Serialization;

namespace Reference.Worlds.Live;

/// <summary>A replicated log in a running cluster, with each server's copy of it. The log holds either the ZAB
/// ensemble's transactions or a partition's records.</summary>
/// <param name="Name">The name of the partition, or <see cref="EnsembleName"/>.</param>
/// <param name="Copies">The copies, ordered by the ids of their servers.</param>
public sealed record ReplicatedLog(string Name, LogCopy[] Copies)
{
    public const string EnsembleName = "ensemble";

    /// <summary>The partition's leader and in-sync replicas. If the brokers disagree about them, the newest version
    /// wins. Null if this log belongs to the ZooKeeper ensemble instead of a partition.</summary>
    [JsonIgnore]
    public PartitionStatus? Term => Copies.Select(copy => copy.Term).Aggregate(PartitionStatus.Newer);

    /// <summary>The highest epoch that any replica of this replicated log has entered.</summary>
    [JsonIgnore]
    public int Epoch => Copies.Max(copy => copy.Epoch);

    /// <summary>The leader's copy of the log. Null if the latest epoch has no leader, or if that leader is
    /// unreachable.</summary>
    [JsonIgnore]
    public LogCopy? Leader => Copies.FirstOrDefault(copy => copy.Role == CopyRole.Leads && copy.Epoch == Epoch);

    /// <summary>The highest commit position among all servers: at least one server knows that this entry is
    /// committed.</summary>
    [JsonIgnore]
    public LogPosition Committed => Copies.Max(copy => copy.Committed)!;

    /// <summary>Returns the display name of the server that stores the given copy of the log, such as "broker
    /// 1".</summary>
    public string NameOf(LogCopy copy) => $"{(Name == EnsembleName ? "server" : "broker")} {copy.Id}";
}

/// <summary>One server's copy of a log. If the server doesn't respond, the data is from its last response.</summary>
/// <param name="Id">The id of the ensemble server or broker.</param>
/// <param name="Role">The server's role in replicating the log, such as leader or follower.</param>
/// <param name="Epoch">The last epoch that the server has entered, or −1 if the server has never responded.</param>
/// <param name="Ends">The last entry of each epoch in this copy, in ascending order.</param>
/// <param name="Synced">The last entry that is certainly on disk.</param>
/// <param name="Committed">The last entry that this server knows to be committed.</param>
/// <param name="IsEpochSynced">False while an ensemble server is still writing its epoch to disk.</param>
/// <param name="Term">The partition state that a broker knows. Null for an ensemble server.</param>
public sealed record LogCopy(int Id, CopyRole Role, int Epoch, LogPosition[] Ends, LogPosition Synced,
    LogPosition Committed, bool IsEpochSynced = true, PartitionStatus? Term = null)
{
    [JsonIgnore]
    public LogPosition Last => Ends.LastOrDefault(LogPosition.None);

    [JsonIgnore]
    public bool IsKnown => Epoch >= 0;

    [JsonIgnore]
    public bool Responds => Role < CopyRole.Silent;

    /// <summary>Returns an empty <c>LogCopy</c>, which is used for a server that hasn't reported the state of its
    /// log.</summary>
    public static LogCopy Unknown(int id) => new(id, CopyRole.Waits, -1, [], LogPosition.None, LogPosition.None);

    /// <summary>Returns whether this server has the given log entry. A server may have deleted old committed entries,
    /// because of a snapshot or log retention. Those entries count as present too. We assume that a committed entry was
    /// deleted in this way if its epoch is older than every epoch in the server's log.</summary>
    public bool Has(LogPosition entry, bool isCommitted) =>
        Ends.Any(end => end.Epoch == entry.Epoch && end.Number >= entry.Number)
        || (isCommitted && Ends is [var first, ..] && entry.Epoch < first.Epoch);
}

public enum CopyRole
{
    Leads,
    Follows,

    /// <summary>The server runs, but has no leader or is still joining its leader.</summary>
    Waits,

    /// <summary>The process accepts connections, but doesn't respond. It may be paused.</summary>
    Silent,

    Down,
}

/// <summary>Identifies an entry of a log.</summary>
/// <param name="Epoch">The epoch of the leader that created the entry.</param>
/// <param name="Number">For a ZAB transaction, the counter part of its zxid. For a partition's record, its offset plus
/// 1.</param>
public sealed record LogPosition(int Epoch, long Number) : IComparable<LogPosition>
{
    /// <summary>The position before the first entry.</summary>
    public static readonly LogPosition None = new(0, 0);

    public bool IsAfter(LogPosition other) => CompareTo(other) > 0;

    /// <inheritdoc/>
    public int CompareTo(LogPosition? other) =>
        other is null ? 1 : Epoch != other.Epoch ? Epoch.CompareTo(other.Epoch) : Number.CompareTo(other.Number);
}

/// <summary>Says which broker leads a partition, and which replicas are in sync.</summary>
/// <param name="Version">A number that increases whenever the partition's state changes.</param>
/// <param name="Leader">The id of the leader, or −1 if the partition has no leader.</param>
/// <param name="Replicas">The brokers that store the partition.</param>
/// <param name="Isr">The in-sync replicas.</param>
/// <param name="Elr">The replicas that have left the ISR, but are still eligible to lead.</param>
/// <param name="MinInSync">The setting min.insync.replicas.</param>
public sealed record PartitionStatus(int Version, int Leader, int[] Replicas, int[] Isr, int[] Elr, int MinInSync)
{
    public static PartitionStatus? Newer(PartitionStatus? a, PartitionStatus? b) =>
        a is null || b?.Version > a.Version ? b : a;
}
