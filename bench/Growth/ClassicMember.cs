using Reference.Clients.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench.Growth;

internal sealed class ClassicMember(ClusterClient client, string group, CancellationToken cancellation)
    : BareMember(client, group, cancellation)
{
    // A subscription to the topic, in version 0 of the consumers' protocol.
    private static readonly byte[] Subscription =
        [0, 0, 0, 0, 0, 1, 0, (byte)Topic.Length, .. Topic.Select(letter => (byte)letter), 0, 0, 0, 0];

    /// <summary>Joins again and again, until the leader has seen all members.</summary>
    public override async Task EnterAsync(int members)
    {
        while (true)
        {
            var joined = await JoinAsync();
            var lacksMembers = joined.Leader == Id && joined.Members.Length < members;
            if (joined.Error != ErrorCode.None || lacksMembers) continue;
            if ((await SyncAsync(joined)).Error == ErrorCode.None) return;
        }
    }

    private async Task<JoinGroupResponse> JoinAsync()
    {
        var response = await AskAsync(Apis.JoinGroup, new()
        {
            GroupId = Group,
            MemberId = Id,
            SessionTimeoutMs = SessionMs,
            RebalanceTimeoutMs = SessionMs,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = Subscription }],
        }, response => response.Error);
        (Id, Epoch) = (response.MemberId, response.GenerationId);
        return response;
    }

    private Task<SyncGroupResponse> SyncAsync(JoinGroupResponse joined) => AskAsync(Apis.SyncGroup, new()
    {
        GroupId = Group,
        MemberId = Id,
        GenerationId = Epoch,
        Assignments = [.. joined.Members.Select(member => new SyncGroupAssignment { MemberId = member.MemberId })],
    }, response => response.Error);
}
