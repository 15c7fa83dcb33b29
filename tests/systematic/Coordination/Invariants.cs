using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class ServiceInvariantsTests
{
    [Fact, Trait("Rule", "COORD-INV-6")]
    public void No_invariant_breaks_if_an_empty_ZAB_transaction_takes_the_zxid_predicted_for_a_write()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(1);
        client.Send(Requests.Create("/a"));
        client.Send(Requests.Create("/b"));
        var createA = service.Log[^2];

        service.Take(1, new Delivered(createA.Zxid, new(default, new Reference.Coordination.Barrier())));
        service.Take(1, createA with { Zxid = createA.Zxid + 1 });

        Assert.Equal(createA.Zxid + 1, service[1].Committed.Tree.Find("/a")!.Czxid);
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-INV-8")]
    public void A_multi_may_delete_and_recreate_the_parent_of_a_sequential_znode()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(1);
        client.Create("/a");

        var result = client.Call(Requests.Multi(Requests.Create("/a/n", CreateMode.PersistentSequential),
            new DeleteRequest("/a/n0000000000", 0), new DeleteRequest("/a", 0), Requests.Create("/a")));

        Assert.IsType<CreatedResult>(Assert.IsType<MultiResult>(result).Results[^1]);
        service.AssertInvariants();
    }
}
