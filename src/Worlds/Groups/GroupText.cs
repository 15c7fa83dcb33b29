using System.Globalization;
using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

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
}
