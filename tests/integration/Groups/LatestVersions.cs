using Reference.Integration.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Groups;

/// <summary>Tests what the flexible versions of the group requests add.</summary>
public sealed class LatestVersions : TransactionalBroker
{
    [Fact]
    public async Task One_request_finds_several_coordinators_and_the_offsets_of_several_groups()
    {
        await Begin();
        var found = await Broker.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Keys = ["a", "", "b"] }, 6);
        Assert.Equal([("a", 1, ErrorCode.None), ("", 1, ErrorCode.None), ("b", 1, ErrorCode.None)],
            found.Coordinators.Select(c => (c.Key, c.NodeId, c.Error)));

        await Commit("a");
        var fetched = await Broker.Send(Apis.OffsetFetch,
            new OffsetFetchRequest { Groups = [new() { GroupId = "a" }, new() { GroupId = "b" }] }, 9);
        Assert.Equal([("a", 7L), ("b", 0L)],
            fetched.Groups.Select(g => (g.GroupId, g.Topics.SelectMany(t => t.Partitions).Sum(p => p.Offset))));
    }

    [Fact]
    public async Task A_static_leader_that_returns_skips_the_assignment_and_groups_are_listed_by_state()
    {
        await Begin("group.initial.rebalance.delay.ms=0");
        var first = await Join();
        Assert.Equal(("consumer", false), (first.ProtocolType, first.SkipAssignment));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await Sync(first, "sticky")).Error);
        Assert.Equal("range", (await Sync(first, "range")).ProtocolName);
        var again = await Join();
        Assert.Equal((first.GenerationId, true), (again.GenerationId, again.SkipAssignment));

        await Commit("idle");
        Assert.Equal(["g Stable classic"], await List(new() { StatesFilter = ["STABLE"] }));
        Assert.Equal(["g Stable classic", "idle Empty classic"], await List(new() { TypesFilter = ["Classic"] }));
        Assert.Empty(await List(new() { TypesFilter = ["consumer"] }));
    }

    private Task<OffsetCommitResponse> Commit(string group) => Broker.Send(Apis.OffsetCommit, new OffsetCommitRequest
    {
        GroupId = group,
        GenerationId = -1,
        Topics = [new() { Name = Topic, Partitions = [new() { Offset = 7 }] }],
    }, 9);

    private Task<JoinGroupResponse> Join() => Broker.Send(Apis.JoinGroup, new JoinGroupRequest
    {
        GroupId = Group,
        GroupInstanceId = "i",
        SessionTimeoutMs = 600_000,
        ProtocolType = "consumer",
        Protocols = [new() { Name = "range" }],
        Reason = "a test",
    }, 9);

    private Task<SyncGroupResponse> Sync(JoinGroupResponse joined, string protocol) =>
        Broker.Send(Apis.SyncGroup, new SyncGroupRequest
        {
            GroupId = Group,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            ProtocolType = "consumer",
            ProtocolName = protocol,
        }, 5);

    private async Task<IEnumerable<string>> List(ListGroupsRequest request) =>
        (await Broker.Send(Apis.ListGroups, request, 5)).Groups.Select(g =>
            $"{g.GroupId} {g.GroupState} {g.GroupType}");
}
