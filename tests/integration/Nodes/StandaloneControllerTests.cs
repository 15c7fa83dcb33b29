using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Nodes;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Ensemble;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.Ensemble.DataDirState;

namespace Reference.Integration.Nodes;

/// <summary>Tests controllers that have each run standalone, and are then configured as one quorum.</summary>
[Trait("Rule", "ZAB-ID-3"), Trait("Tier", "Nightly")]
public sealed class StandaloneControllerTests : IAsyncLifetime
{
    private static readonly int[] All = [1, 2, 3];

    private readonly NodeFiles _nodes = new();
    private readonly Dictionary<int, ControllerNode> _running = [];

    [Theory, MemberData(nameof(DataDirCombinations.All), MemberType = typeof(DataDirCombinations))]
    public async Task Merging_standalone_controllers_never_stops_a_controller_that_has_metadata(DataDirState one,
        DataDirState two, int first)
    {
        int[] order = [first, 3 - first];
        foreach (var id in order) await RunAlone(id, id == 1 ? one : two, "controller");

        foreach (var id in order) Start(id);

        if ((one, two) is (WithData, WithData))
        {
            await UntilAsync(() => order.All(id => _nodes.WarningsOf(id).Any(line => line.Contains("must choose"))));
            Assert.DoesNotContain(_running.Values, node => node.Failed.IsCompleted);
            await Replace(first);
        }
        if (DataDirCombinations.Exiting(one, two) is { } unused) await GivesWay(unused);
        Start(3);
        await UntilAsync(() => _running.Values.All(node => node.Server.Status.IsServing));
        foreach (var tree in _running.Values.Select(node => node.Server.Status.Service.Tree))
            Assert.Equal(order.Where(id => (id == 1 ? one : two) == WithData).TakeLast(1),
                All.Where(id => tree.Find(QuotaOf(id)) is not null));
    }

    [Theory, InlineData("")]
    [InlineData("authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS")]
    public async Task Znodes_from_broker_startup_or_add_scram_do_not_count_as_user_data_in_a_merge(string more)
    {
        await RunAlone(2, WithData, "controller");
        _nodes.Write(1, "broker,controller", _nodes.Voters(1));
        await _nodes.FormatAsync(1, "-t ours --add-scram SCRAM-SHA-256=[name=admin,password=p]");
        await RunAlone(1, WithoutData, "broker,controller", more);

        foreach (var id in All) Start(id);

        await GivesWay(1);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _nodes.DisposeAsync();

    private static string QuotaOf(int id) => $"/config/clients/of-{id}";

    private async Task RunAlone(int id, DataDirState use, string roles, string more = "")
    {
        if (use == Empty) return;
        _nodes.Write(id, roles, _nodes.Voters(id), more);
        await using var node = await _nodes.RunAsync(id);
        if (use == WithoutData) return;
        var (clock, log) = (SystemClock.Instance, NullLogger.Instance);
        var dialer = new ControllerDialer(
            _nodes.SettingsOf(id), ControllerPort.AsBroker, "ours", TcpNetwork.Instance, clock, log);
        await using var client =
            new ZooKeeperClient(new() { Connect = _nodes.AddressOf(id, "CONTROLLER") }, dialer, clock, log);
        client.Start();
        await client.WaitConnectedAsync(60_000);
        await client.CreateAsync(QuotaOf(id), Blob.None);
    }

    private void Start(int id)
    {
        _nodes.Write(id, "controller", _nodes.Voters(All));
        _running[id] = _nodes.Open(id).Controller!;
    }

    private async Task GivesWay(int id)
    {
        await UntilAsync(() => _running.Values.Any(node => node.Failed.IsCompleted));
        Assert.True(_running[id].Failed.IsCompleted, "the wrong controller has stopped");
        var refusal = await Assert.ThrowsAsync<UserError>(() => _running[id].Failed);
        Assert.Contains("move this folder aside", refusal.Message);
        await Replace(id);
    }

    private async Task Replace(int id)
    {
        await _nodes.CloseAsync(id);
        Directory.Move(_nodes.Folder.At($"{id}"), _nodes.Folder.At($"{id} aside"));
        Start(id);
    }
}
