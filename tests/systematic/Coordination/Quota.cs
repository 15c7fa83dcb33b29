using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class QuotaTests
{
    private readonly SmallService _service = new(make: s => new(s with { EnforcesQuotas = true }));
    private readonly SmallClient _client;

    public QuotaTests()
    {
        _client = new SmallClient(_service.Elect(1)).Connect(2);
        _client.Create("/a", data: "12");
        _client.Create("/ab", data: "outside");
    }

    [Fact, Trait("Rule", "COORD-QUOTA-1")]
    public void Quota_usage_tracks_every_kind_of_write_and_survives_a_snapshot()
    {
        _client.Create("/a/old", data: "345");
        SetQuota("/a", "count=1,bytes=1");
        Assert.Equal("count=2,bytes=5", UsageOf("/a"));

        var owner = new SmallClient(_service).Connect(3);
        owner.Create("/a/old/e", CreateMode.Ephemeral, "6");
        _client.Call(Requests.Set("/a", ""));
        Assert.Equal("count=3,bytes=4", UsageOf("/a"));

        owner.Call(new CloseSessionRequest());
        _service.Restart(2, replayed: 2);
        _client.Connect(2);
        Assert.Equal("count=2,bytes=3", UsageOf("/a"));
    }

    [Fact, Trait("Rule", "COORD-QUOTA-2")]
    public void A_hard_quota_counts_uncommitted_writes_and_the_earlier_operations_of_a_multi()
    {
        SetQuota("/a", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=2");

        var multi = (MultiResult)_client.Call(Requests.Multi(Requests.Create("/a/1"), Requests.Create("/a/2")));
        _client.Send(Requests.Create("/a/3"));

        Assert.Equal(new ErrorResult(ErrorCode.QuotaExceeded), multi.Results[1]);
        Assert.Equal(ErrorCode.QuotaExceeded, _client.Error(Requests.Create("/a/4")));
        Assert.Equal("count=2,bytes=2", UsageOf("/a"));
    }

    [Fact, Trait("Rule", "COORD-QUOTA-2")]
    public void A_write_must_fit_the_current_quotas_of_its_znode_and_of_all_ancestors()
    {
        _client.Create("/a/b");
        SetQuota("/a", "byteHardLimit=4");
        SetQuota("/a/b", "byteHardLimit=100");
        Assert.Equal(ErrorCode.Ok, _client.Error(Requests.Set("/a/b", "12")));
        Assert.Equal(ErrorCode.QuotaExceeded, _client.Error(Requests.Set("/a/b", "123")));

        _client.Call(Requests.Set("/zookeeper/quota/a/zookeeper_limits", "byteHardLimit=5"));
        Assert.Equal(ErrorCode.Ok, _client.Error(Requests.Set("/a/b", "123")));
        _client.Call(new DeleteRequest("/zookeeper/quota/a/zookeeper_limits", -1));
        Assert.Equal(ErrorCode.Ok, _client.Error(Requests.Set("/a/b", "123456")));
    }

    [Theory, Trait("Rule", "COORD-QUOTA-2")]
    [InlineData(""), InlineData("count=0,bytes=0"), InlineData("countHardLimit=x;=;byteHardLimit=")]
    [InlineData("countHardLimit=99999999999999999999")]
    public void Soft_quotas_and_malformed_quotas_never_refuse_a_write(string limits)
    {
        SetQuota("/a", limits);

        Assert.Equal(ErrorCode.Ok, _client.Error(Requests.Create("/a/1", data: "x")));
    }

    [Fact, Trait("Rule", "COORD-INV-28")]
    public void Quota_usage_is_correct_after_random_writes_to_znodes_and_quotas()
    {
        string[] paths =
        [
            "/a", "/a/b", "/a/b/c", "/ab", "/zookeeper/quota/a", "/zookeeper/quota/a/b", "/zookeeper/quota/zookeeper",
            "/zookeeper/quota/a/zookeeper_limits", "/zookeeper/quota/a/b/zookeeper_limits",
            "/zookeeper/quota/zookeeper_limits", "/zookeeper/quota/zookeeper/zookeeper_limits",
        ];
        var (draws, counted) = (new Draws(1), new HashSet<string>());
        for (var i = 0; i < 1000; i++)
        {
            _client.Call(draws.Below(4) == 0 ? Requests.Multi(Write(), Write()) : Write());
            var tree = _service[3].Committed.Tree;
            Assert.Equal(Tree.Of(tree.Nodes).Quotas, tree.Quotas);
            counted.UnionWith(tree.Quotas.Keys);
        }

        _service.AssertInvariants();
        Assert.Equal(["/a", "/a/b", "/zookeeper"], counted.Order(StringComparer.Ordinal));

        WriteRequest Write()
        {
            var (path, data) = (paths[draws.Below(paths.Length)], new string('x', draws.Below(5)));
            WriteRequest[] writes =
                [Requests.Create(path, data: data), Requests.Set(path, data), new DeleteRequest(path, -1)];
            return writes[draws.Below(writes.Length)];
        }
    }

    private void SetQuota(string path, string limits)
    {
        _client.Create($"/zookeeper/quota{path}");
        _client.Create($"/zookeeper/quota{path}/zookeeper_limits", data: limits);
        _client.Create($"/zookeeper/quota{path}/zookeeper_stats", data: "count=0,bytes=0");
    }

    private string UsageOf(string path)
    {
        var read = (DataResult)_client.Call(new GetDataRequest($"/zookeeper/quota{path}/zookeeper_stats", false));
        _service.AssertInvariants();
        Assert.Equal(read.Data.Length, read.Stat.DataLength);
        return Requests.Text(read.Data);
    }
}
