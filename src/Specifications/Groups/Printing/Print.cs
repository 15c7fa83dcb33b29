using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Specifications.Groups.Printing;

/// <summary>Converts the messages of consumer groups to text. The simulations compare these texts, because C# compares
/// the arrays in a record only by reference.</summary>
internal static class Print
{
    public static string List<T>(IEnumerable<T> items) => $"[{string.Join(", ", items)}]";

    /// <summary>Prints items whose order doesn't matter.</summary>
    public static string Set<T>(IEnumerable<T> items) =>
        List(items.Select(item => $"{item}").Order(StringComparer.Ordinal));

    public static string Of(Opaque bytes) => $"0x{Convert.ToHexString(bytes.Bytes.AsSpan())}";

    public static string Of(IEnumerable<GroupProtocol> protocols) =>
        List(protocols.Select(protocol => $"{protocol.Name} {Of(protocol.Metadata)}"));

    public static string Of(Subscription? subscription) => subscription is null ? "an invalid subscription"
        : $"reads {List(subscription.Topics)} and owns {Set(subscription.Owned)}";

    public static string Of(GroupAnswer response) => response.Error + response switch
    {
        JoinAnswer a => $", member '{a.Member}', generation {a.Generation}, protocol '{a.Protocol}', "
            + $"leader '{a.Leader}', members {Set(a.Members.Select(m => (m.Id, m.Instance, Of(m.Metadata))))}",
        SyncAnswer a => $", assignment {Of(a.Assignment)}",
        LeaveAnswer a => $", results {List(a.Members)}",
        OffsetsAnswer a => $", offsets {List(a.Offsets)}",
        ListAnswer a => $", groups {Set(a.Groups)}",
        DescribeAnswer => ", description",
        _ => "",
    };

    public static string Of(GroupEffect effect) => effect switch
    {
        Answer e => $"response {e.Token}: {Of(e.Body)}",
        Append e => $"append {e.Number}: {Set(e.Records.Select(Of))}",
        _ => $"{effect}",
    };

    public static string Of(GroupRecord record) => record is GenerationRecord { Value: { } generation }
        ? $"group '{record.Group}': {Of(generation)}" : $"{record}";

    public static string Of(StoredGeneration g) =>
        $"generation {g.Generation} since {g.SinceMs} ms, type '{g.ProtocolType}', protocol '{g.Protocol}', "
        + $"leader '{g.Leader}', members {List(g.Members.Select(Of))}";

    public static string Of(GroupInput input) => input switch
    {
        GroupRequest i => $"request {i.Token} for group '{i.Group}' at {i.NowMs} ms: {Body(i)}",
        RecordsRead i => $"in epoch {i.Epoch}, the broker reads {List(i.Records.Select(Of))}",
        _ => $"{input}",
    };

    public static string Of(ConsumerInput input) => input switch
    {
        JoinTold i => $"response to JoinGroup {i.Request} at {i.NowMs} ms: {Of(i.Answer)}",
        SyncTold i => $"response to SyncGroup {i.Request} at {i.NowMs} ms: {Of(i.Answer)}",
        _ => $"{input}",
    };

    /// <summary>Prints an effect of a consumer. The text omits the group leader's assignment and the wording of
    /// messages for the user.</summary>
    public static string Of(ConsumerEffect effect) => effect switch
    {
        SendJoin e => $"JoinGroup {e.Request} as '{e.Member}' with {Of(e.Protocols)}",
        SendSync e => $"SyncGroup {e.Request} as '{e.Member}' in generation {e.Generation}",
        Assign e => $"start reading {List(e.Partitions)}",
        Revoke e => $"give up {List(e.Partitions)}",
        Lose e => $"lose {List(e.Partitions)}",
        Fail e => $"fail with {e.Error}",
        Say => "inform the user",
        _ => $"{effect}",
    };

    private static string Of(StoredMember m) =>
        $"{m.Id} (instance '{m.Instance}', {m.ClientId} at {m.ClientHost}, timeouts {m.SessionTimeoutMs} and "
        + $"{m.RebalanceTimeoutMs} ms, subscription {Of(m.Subscription)}, assignment {Of(m.Assignment)})";

    private static string Body(GroupRequest request) => request switch
    {
        JoinRequested i => $"JoinGroup of '{i.Member}' (new id {i.NewMember}, instance '{i.Instance}'), timeouts "
            + $"{i.SessionTimeoutMs} and {i.RebalanceTimeoutMs} ms, type '{i.ProtocolType}', {Of(i.Protocols)}",
        SyncRequested i => $"SyncGroup of {Sender(i.Member, i.Instance, i.Generation)}",
        HeartbeatReceived i => $"Heartbeat of {Sender(i.Member, i.Instance, i.Generation)}",
        CommitRequested i => $"OffsetCommit of {Sender(i.Member, i.Instance, i.Generation)}, {List(i.Offsets)}",
        LeaveRequested i => $"LeaveGroup of {List(i.Members)}",
        _ => request.GetType().Name,
    };

    private static string Sender(string member, string? instance, int generation) =>
        $"'{member}' (instance '{instance}', generation {generation})";
}
