using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

/// <summary>A member's process, which behaves like Kafka's Java consumer unless it is a classic one. Sets of partitions
/// have a bit for each.</summary>
/// <param name="Told">The partitions of the last response that had a list.</param>
/// <param name="SendsAll">Whether the next heartbeat has all fields, as after an error or a timeout.</param>
/// <param name="Hangs">Whether the application never gives up a partition. The heartbeats go on.</param>
/// <param name="Errand">What a classic member does next.</param>
internal sealed record GroupReader(MemberKind Kind, string Id, int Epoch = 0, int Reads = 0, int Told = 0,
    bool SendsAll = false, bool MustAcknowledge = false, bool IsWaiting = false, bool Hangs = false,
    bool IsDead = false, MemberNode? Classic = null, MemberErrand? Errand = null)
{
    public const string Topic = "t";

    private const string Name = MemberNode.GroupName;

    public static readonly TopicUuid TopicId = new(1, 1);

    public static GroupReader New(MemberKind kind, int m, long incarnation) => new(kind, $"{m + 1}.{incarnation}");

    public static int Bits(IEnumerable<int> partitions) => partitions.Sum(partition => 1 << partition);

    public static IEnumerable<int> In(int bits) =>
        Enumerable.Range(0, 32 - int.LeadingZeroCount(bits)).Where(partition => (bits >> partition & 1) != 0);

    public static CommitRequested Commit(int m, string id, int epoch, int partition, long offset, long nowMs) =>
        new(MemberNode.TokenOf(m, MemberRequest.Commit), Name, epoch, id, null,
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty
                .Add(new(Topic, partition), new(offset, -1, "", nowMs)), nowMs);

    public GroupReader Dead() => new(Kind, "", IsDead: true);

    /// <summary>Takes up and gives up partitions, as the member has been told.</summary>
    public GroupReader Reconciled() => this with { Reads = Told, MustAcknowledge = true };

    public ConsumerHeartbeatReceived Heartbeat(int m, int rebalanceMs)
    {
        var isFull = SendsAll || Epoch == MemberAssignment.Joining;
        return new(MemberNode.TokenOf(m, MemberRequest.Heartbeat), Name, Id, Epoch, 0)
        {
            ClientId = "reader",
            ClientHost = "/host",
            Rack = isFull ? "rack" : null,
            Instance = Kind == MemberKind.Static ? $"i{m + 1}" : null,
            RebalanceTimeoutMs = isFull ? rebalanceMs : null,
            Topics = isFull ? [Topic] : null,
            Owned = isFull || MustAcknowledge ? [.. In(Reads).Select(p => new TopicIdPartition(TopicId, p))] : null,
        };
    }

    /// <summary>A member that the group no longer has drops its partitions and joins again, unless it hangs.</summary>
    public GroupReader After(ConsumerHeartbeatAnswer answer, bool assignsLate)
    {
        if (answer.Error is GroupError.FencedMemberEpoch or GroupError.UnknownMemberId
            or GroupError.GroupIdNotFound) return Hangs ? Dead() : new(Kind, Id);
        if (answer.Error != GroupError.None) return this with { SendsAll = true };

        var told = answer.Assigned is { } assigned ? Bits(assigned.Select(p => p.Partition)) : Told;
        var reads = assignsLate ? Reads : Reads | told;
        return this with
        {
            Epoch = answer.Epoch,
            Told = told,
            Reads = reads,
            MustAcknowledge = MustAcknowledge || (told != Told && told == reads),
        };
    }

    public override string ToString() =>
        IsDead ? "is dead" : $"reads {GroupText.ShortNames(In(Reads))} in epoch {Epoch}";

    public void AddTo(ref Fingerprint f)
    {
        f.Add(Id);
        foreach (var number in (ReadOnlySpan<int>)[Epoch, Reads, Told]) f.Add(number);
        foreach (var flag in (ReadOnlySpan<bool>)[SendsAll, MustAcknowledge, IsWaiting, Hangs, IsDead]) f.Add(flag);
        if (Classic is not null) f.Add(Classic);

        // The state of a classic member determines the rest of its errand.
        f.Add(Errand?.Cause.GetType().Name ?? "");
        if (Errand?.Cause is SendSync sync) f.Add(new StoreAssignment(Name, sync.Generation, sync.Assignments));
    }
}
