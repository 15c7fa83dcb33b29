using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The settings that all servers of a simulated ensemble share.</summary>
/// <param name="LastCounter">How many transactions one epoch may have, or null for the default limit.</param>
/// <param name="Retained">How many transactions a server keeps in memory although a snapshot contains them.</param>
internal sealed record EnsembleSetup(
    ImmutableSortedSet<NodeId> Members, uint? LastCounter, int Retained, int TickMs, int InitLimit, int SyncLimit)
{
    public const int MaxServers = 5;

    public ImmutableSortedSet<NodeId> Observers { get; init; } = [];

    public ImmutableSortedSet<NodeId> All => Members.Union(Observers);

    public AlarmTimes Times => new(TickMs, InitLimit, SyncLimit);

    public uint MaxCounter => LastCounter ?? uint.MaxValue;

    public long InitMs => (long)InitLimit * TickMs;

    public long SyncMs => (long)SyncLimit * TickMs;

    public long VoteMs => Math.Min(TickMs, 200);

    /// <summary>A server repeats its vote at least twice in <c>syncLimit</c>.</summary>
    public long ResendMs => Math.Min(VoteMs, SyncMs / 2);

    public long PingMs => TickMs / 2;

    public static EnsembleSetup Random(Dice dice)
    {
        var (voters, observers) = (dice.AnyOf(1, 2, 3, 3, 3, 3, 4, MaxServers, MaxServers), dice.AnyOf(0, 0, 1, 2));
        var ids = Enumerable.Range(1, MaxServers).Select(id => new NodeId(id)).ToList();
        return new([.. ids.Take(voters)], LastCounter: dice.AnyOf<uint?>(2, 5, null, null),
            Retained: dice.AnyOf(0, 0, 1, 3), TickMs: dice.AnyOf(2, 100, 201, 300), InitLimit: dice.AnyOf(5, 7),
            SyncLimit: dice.AnyOf(1, 2, 4))
        {
            Observers = [.. ids.Skip(voters).Take(observers)],
        };
    }

    /// <summary>Creates a server, whose first input must be <see cref="Started"/>.</summary>
    public ObservedServer Boot(Rules rules, NodeId id, Durable disk)
    {
        var settings = new PeerSettings(id, Members)
        {
            RetainedTransactions = Retained,
            MaxUnansweredVotes = Times.MaxUnansweredVotes,
            Observers = Observers,
            Addresses = All.ToImmutableSortedDictionary(each => each, _ => ""),
        };
        return new(rules.New<Peer>(LastCounter is { } last ? settings with { LastCounter = last } : settings), this,
            disk);
    }

    public override string ToString() =>
        $"{Members.Count} voters, {Observers.Count} observers, tickTime {TickMs}, initLimit {InitLimit}, syncLimit "
        + $"{SyncLimit}, at most {MaxCounter} transactions in an epoch, {Retained} kept in memory";
}
