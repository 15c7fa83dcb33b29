using System.Globalization;
using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

/// <summary>Provides display names for the parts of a simulated consumer group.</summary>
internal static class GroupText
{
    /// <summary>Returns the display name of the group member with the given zero-based index.</summary>
    public static string MemberName(int m) => $"member {m + 1}";

    /// <summary>Returns the display name for a group member's id. For example, the id "2.1" belongs to "member
    /// 2".</summary>
    public static string MemberName(string id) => $"member {id.Split('.')[0]}";

    /// <summary>Returns the label for a pending member, which has received an id from the coordinator but hasn't joined
    /// the group yet.</summary>
    public static string PendingName(string id) => $"awaits {MemberName(id)}";

    public static string GenerationName(int generation) => $"generation {generation}";

    public static string PartitionNames(params IEnumerable<TopicPartition> partitions) =>
        partitions.Select(p => p.Partition).ToArray() switch
        {
            [] => "no partitions",
            [var only] => $"partition {only}",
            var several => $"partitions {Words.List(several)}",
        };

    public static string ShortNames(IEnumerable<int> partitions) =>
        string.Join(' ', partitions.Select(partition => $"P{partition}").DefaultIfEmpty("nothing"));

    public static string OffsetName(TopicPartition partition, long offset) => $"p{partition.Partition} offset {offset}";

    public static string Seconds(long ms) => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0} s");

    /// <summary>Formats a past time as text, such as "just now". The parameter <c>atMs</c> is relative to the present,
    /// so past times are negative.</summary>
    public static string Ago(long atMs) => atMs switch
    {
        0 => "just now",
        TimedGroupSetup.LongAgoMs => $"over {Seconds(-atMs - TimedGroupSetup.TickMs)} ago",
        _ => $"{Seconds(-atMs)} ago",
    };

    public static string LastPoll(ConsumerState member) => $"polled {Ago(member.PolledMs)}";

    public static string Contents(Append append) => Words.List(append.Records.Select(record => record switch
    {
        OffsetRecord { Value: { } value } offset => OffsetName(offset.Partition, value.Offset),
        GenerationRecord { Value: { } value } => GenerationName(value.Generation),
        _ => "a deletion",
    }));

    public static string RequestName(GroupRequest request) => request switch
    {
        ConsumerHeartbeatReceived { Epoch: MemberAssignment.Joining } => "“I join”",
        ConsumerHeartbeatReceived { Epoch: < 0 } => "“I leave”",
        ConsumerHeartbeatReceived { Owned: { } owned } => $"“I own {ShortNames(owned.Select(p => p.Partition))}”",
        CommitRequested i => $"offset of {ShortNames(i.Offsets.Keys.Select(p => p.Partition))}, epoch {i.Generation}",
        _ => $"{MemberNode.KindOf(request.Token)}".ToUpperInvariant(),
    };

    public static string AnswerName(GroupAnswer answer) => answer switch
    {
        { Error: GroupError.MemberIdRequired } => "a member id",
        { Error: GroupError.RebalanceInProgress } => "“join again”",
        { Error: GroupError.LoadInProgress } => "“try again later”",
        { Error: GroupError.IllegalGeneration } => "“wrong generation”",
        { Error: GroupError.UnknownMemberId } => "“unknown member”",
        { Error: not GroupError.None } => $"the error {answer.Error}",
        ConsumerHeartbeatAnswer { Assigned: { } assigned } told =>
            $"epoch {told.Epoch}: {ShortNames(assigned.Select(partition => partition.Partition))}",
        ConsumerHeartbeatAnswer told => $"epoch {told.Epoch}",
        JoinAnswer join => GenerationName(join.Generation),
        SyncAnswer sync => PartitionNames(ConsumerProtocol.ReadAssignment(sync.Assignment) ?? []),
        OffsetsAnswer fetched when fetched.Offsets.All(o => o.Offset is null) => "“nothing is committed”",
        OffsetsAnswer fetched =>
            string.Join(", ", fetched.Offsets.Select(o => OffsetName(o.Partition, o.Offset?.Offset ?? 0))),
        _ => "OK",
    };
}
