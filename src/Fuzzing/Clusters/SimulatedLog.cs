using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Clusters;

/// <summary>A replica's log, in which a record is just the leader epoch that it was written in.</summary>
internal sealed record SimulatedLog
{
    /// <summary>The latest leader epoch that the replica has heard of.</summary>
    public LeaderEpoch KnownEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>The offset below which the disk has lost records.</summary>
    public int LostBelow { get; private init; }

    public bool HasLostEverything => IsIncomplete && Start == Records.Length;

    public (int Epoch, int End) Recency => (Records is [.., var last] ? last.Value : -1, Records.Length);

    public LogExtent Extent => new(Start, Records.Length,
        Records.Index().Aggregate(LeaderEpochs.Empty, (epochs, record) => epochs.Enter(record.Item, record.Index)),
        LostBelow, IsIncomplete, KnownEpoch)
    {
        Committed = Math.Clamp(Committed, Start, Records.Length),
    };

    /// <summary>The records by their offsets, including those below <see cref="Start"/> that are gone.</summary>
    private ImmutableArray<LeaderEpoch> Records { get; init; } = [];

    private int Start { get; init; }

    /// <summary>The high watermark on the replica's disk.</summary>
    private int Committed { get; init; }

    private bool IsIncomplete { get; init; }

    public SimulatedLog Append(LeaderEpoch epoch) => this with { Records = Records.Add(epoch) };

    public SimulatedLog AsCommitted() => this with { Committed = Records.Length };

    public SimulatedLog AfterRetention() =>
        Start < Math.Min(Committed, Records.Length) ? this with { Start = Start + 1 } : this;

    public SimulatedLog AsComplete() => this with { IsIncomplete = false, LostBelow = 0 };

    /// <summary>Loses the first or the last record, or none. The replica knows only that it may lack some.</summary>
    public SimulatedLog Damaged(Dice dice) => (Start == Records.Length ? 0 : dice.Below(3)) switch
    {
        1 => this with { IsIncomplete = true, Records = Records[..^1], Committed = 0 },
        2 => this with { IsIncomplete = true, Start = Start + 1, LostBelow = Start + 1 },
        _ => this with { IsIncomplete = true },
    };

    /// <summary>Whether each record of another log is in this one too, or was deleted here by retention.</summary>
    public bool Covers(SimulatedLog other) => other.Records.Index().Skip(other.Start).All(record =>
        record.Index < Start ? record.Index >= LostBelow
            : record.Index < Records.Length && Records[record.Index] == record.Item);

    public override string ToString() => $"records of the epochs [{string.Join(' ', Records[Start..])}] from offset "
        + $"{Start}" + (LostBelow > 0 ? $", after a loss below {LostBelow}" : IsIncomplete ? ", after a loss" : "");
}
