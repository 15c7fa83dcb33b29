using CsCheck;
using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class ServerPreparationTests
{
    private static readonly AclList Locked = new([new(Permissions.Read, "digest", "x:y")]);

    private static (SmallService, SmallClient) New()
    {
        var service = new SmallService().Elect(1);
        return (service, new SmallClient(service).Connect(2));
    }

    [Fact, Trait("Rule", "COORD-PREP-4")]
    public void A_failed_create_returns_the_error_of_the_first_check_that_fails()
    {
        var (service, client) = New();
        client.Create("/a");
        client.Create("/e", CreateMode.Ephemeral);
        client.Call(Requests.Create("/locked", acl: Locked));
        Assert.Equal(ErrorCode.BadArguments, client.Error(Requests.Create("a", acl: AclList.Empty)));
        Assert.Equal(ErrorCode.BadArguments, client.Error(Requests.Create("/b", (CreateMode)9)));
        Assert.Equal(ErrorCode.BadArguments, client.Error(Requests.Create("/no/\0", acl: AclList.Empty)));
        Assert.Equal(ErrorCode.InvalidAcl, client.Error(Requests.Create("/no/b", acl: AclList.Empty)));
        Assert.Equal(ErrorCode.NoNode, client.Error(Requests.Create("/no/b")));
        Assert.Equal(ErrorCode.NoAuth, client.Error(Requests.Create("/locked/..")));
        Assert.Equal(ErrorCode.BadArguments, client.Error(Requests.Create("/a/..")));
        Assert.Equal(ErrorCode.NodeExists, client.Error(Requests.Create("/a")));
        Assert.Equal(ErrorCode.NodeExists, client.Error(Requests.Create("/")));
        Assert.Equal(ErrorCode.NoChildrenForEphemerals, client.Error(Requests.Create("/e/b")));
        Assert.Equal("/a/0000000000", client.Create("/a/", CreateMode.PersistentSequential));
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-PREP-6")]
    public void A_failed_delete_returns_the_error_of_the_first_check_that_fails()
    {
        var (service, client) = New();
        client.Create("/a");
        client.Create("/a/b");
        client.Call(Requests.Create("/locked", acl: Locked));
        Assert.Equal(ErrorCode.BadArguments, client.Error(new DeleteRequest("a", -1)));
        Assert.All(["/no/\0", "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"],
            path => Assert.Equal(ErrorCode.BadArguments, client.Error(new DeleteRequest(path, -1))));
        Assert.Equal(ErrorCode.NoNode, client.Error(new DeleteRequest("/no/b", -1)));
        Assert.Equal(ErrorCode.NoAuth, client.Error(new DeleteRequest("/locked/b", -1)));
        Assert.Equal(ErrorCode.NoNode, client.Error(new DeleteRequest("/a/c", -1)));
        Assert.Equal(ErrorCode.BadVersion, client.Error(new DeleteRequest("/a", 3)));
        Assert.Equal(ErrorCode.NotEmpty, client.Error(new DeleteRequest("/a", 0)));
        Assert.Equal(ErrorCode.Ok, client.Error(new DeleteRequest("/a/b", 0)));
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-PREP-7")]
    public void A_failed_setData_or_setACL_returns_the_error_of_the_first_check_that_fails()
    {
        var (service, client) = New();
        client.Create("/a");
        client.Call(Requests.Create("/locked", acl: Locked));
        Assert.Equal(ErrorCode.BadArguments, client.Error(Requests.Set("/a/", "x")));
        Assert.Equal(ErrorCode.NoNode, client.Error(Requests.Set("/no", "x", 5)));
        Assert.Equal(ErrorCode.NoAuth, client.Error(Requests.Set("/locked", "x", 5)));
        Assert.Equal(ErrorCode.BadVersion, client.Error(Requests.Set("/a", "x", 1)));
        Assert.Equal(1, Assert.IsType<StatResult>(client.Call(Requests.Set("/a", "x", 0))).Stat.Version);
        Assert.Equal(ErrorCode.InvalidAcl, client.Error(new SetAclRequest("/no", AclList.Empty, 0)));
        Assert.Equal(ErrorCode.NoNode, client.Error(new SetAclRequest("/no", AclList.Open, 0)));
        Assert.Equal(ErrorCode.NoAuth, client.Error(new SetAclRequest("/locked", AclList.Open, 0)));
        Assert.Equal(ErrorCode.BadVersion, client.Error(new SetAclRequest("/a", AclList.Open, 1)));
        Assert.Equal(1,
            Assert.IsType<StatResult>(client.Call(new SetAclRequest("/a", AclList.ReadOnly, 0))).Stat.Aversion);
        Assert.Equal(ErrorCode.NoAuth, client.Error(Requests.Set("/a", "y")));
        Assert.Equal(ErrorCode.BadVersion, client.Error(new CheckRequest("/a", 0)));
        Assert.Equal(1, Assert.IsType<StatResult>(client.Call(new CheckRequest("/a", 1))).Stat.Version);
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-PREP-5")]
    public void A_sequential_znodes_number_counts_all_children_ever_created_under_its_parent()
    {
        var (service, client) = New();
        client.Create("/a");
        client.Create("/a/plain");
        Assert.Equal("/a/s-0000000001", client.Create("/a/s-", CreateMode.EphemeralSequential));
        client.Call(new DeleteRequest("/a/s-0000000001", -1));
        Assert.Equal("/a/s-0000000002", client.Create("/a/s-", CreateMode.PersistentSequential));
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-PREP-8")]
    public void The_leader_deletes_a_container_after_its_last_child_is_gone()
    {
        var (service, client) = New();
        client.Create("/c", CreateMode.Container);
        Check(isThere: true);
        client.Create("/c/x");
        Check(isThere: true);
        client.Call(new DeleteRequest("/c/x", -1));
        Check(isThere: false);
        client.Create("/d", CreateMode.Container);
        client.Create("/plain");
        Assert.Equal(ErrorCode.BadVersion, client.Error(new DeleteContainerRequest("/plain")));
        Assert.Equal(ErrorCode.NoNode, client.Error(new DeleteContainerRequest("/c")));
        Assert.Equal(ErrorCode.Ok, client.Error(new DeleteContainerRequest("/d")));
        service.AssertInvariants();

        void Check(bool isThere)
        {
            service.Fire(Alarm.Containers, 1);
            service.DeliverAll();
            Assert.Equal(isThere, service[3].Committed.Tree.Find("/c") is not null);
        }
    }

    [Fact, Trait("Rule", "COORD-APPLY-1"), Trait("Rule", "COORD-PREP-2"), Trait("Tier", "Full")]
    public void Pipelined_writes_have_the_same_result_as_writes_one_after_another() =>
        Gen.Select(Gen.Int[0, 7], Gen.Int[0, 3], Gen.Int[-1, 2]).Array[1, 40].Sample(draws =>
        {
            Request[] requests = [.. draws.Select(d => RequestOf(d.Item1, d.Item2, d.Item3))];
            var (pipelined, hasty) = New();
            foreach (var request in requests) hasty.Send(request);
            pipelined.DeliverAll().AssertInvariants();
            hasty.Receive();

            var (stepwise, patient) = New();
            foreach (var request in requests) patient.Call(request);
            stepwise.AssertInvariants();

            Assert.Equal(patient.Replies.Select(r => Fingerprint.Of(r.Result)),
                hasty.Replies.Select(r => Fingerprint.Of(r.Result)));
            Assert.All([1, 2, 3], id => Assert.Equal(stepwise[id].Committed.Hash, pipelined[id].Committed.Hash));
        }, iter: 200);

    private static WriteRequest RequestOf(int kind, int place, int version)
    {
        string[] paths = ["/a", "/b", "/a/x", "/a/y"];
        var path = paths[place];
        return kind switch
        {
            0 or 1 => Requests.Create(path, (CreateMode)(version + 1)),
            2 => new DeleteRequest(path, version),
            3 => Requests.Set(path, "x", version),
            4 => Requests.Multi(Requests.Create(path), Requests.Set("/a", "m", version), new DeleteRequest(path, -1)),
            5 => Requests.Multi(
                new DeleteRequest(path, -1),
                Requests.Create(path, CreateMode.PersistentSequential),
                new CheckRequest("/b", version)),
            6 => new SetAclRequest(path, AclList.Open, version),
            _ => new CheckRequest(path, version),
        };
    }
}
