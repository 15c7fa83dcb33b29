using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>The simulations of the coordination service, each with a name.</summary>
/// <remarks>The explorer can visit every state of the small simulations, and the large simulation is for random
/// runs.</remarks>
public static class ServiceWorlds
{
    /// <summary>A simulation with one server and one client that pipelines its requests. It tests uncommitted writes,
    /// sequential znodes and restarts.</summary>
    public static ServiceSetup One { get; } = new(1, 1,
        [
            RequestKind.SetIfVersion0, RequestKind.SetAndCheck, RequestKind.Create, RequestKind.Sequential,
            RequestKind.DeleteCreated, RequestKind.CreateAndDelete, RequestKind.Get,
        ])
    {
        MaxRequests = 3,
        MaxInFlight = 2,
        Reconnects = 1,
        Epochs = 1,
        Restarts = 1,
    };

    /// <summary>The settings of a simulation in which a single server restarts from a snapshot. Some transactions are
    /// both in the snapshot and in the server's log.</summary>
    public static ServiceSetup OneRestarted { get; } =
        new(1, 1, [RequestKind.CreateAndDelete, RequestKind.Set, RequestKind.Get])
        {
            MaxRequests = 3,
            MaxInFlight = 2,
            Reconnects = 2,
            Epochs = 2,
            Restarts = 2,
        };

    /// <summary>Two servers, and a client that moves between them. This simulation tests watches and ephemeral znodes.
    /// It also tests that a client never reads older data than before.</summary>
    public static ServiceSetup Two { get; } =
        new(2, 1, [RequestKind.Watch, RequestKind.Set, RequestKind.Ephemeral, RequestKind.CloseSession])
        {
            MaxRequests = 2,
            MaxInFlight = 2,
            Reconnects = 2,
            Epochs = 1,
            LeaderLosses = 1,
        };

    /// <summary>The settings of a simulation with two servers, one client and a clock. The simulation checks that the
    /// session of an active client doesn't expire.</summary>
    public static ServiceSetup TwoTimed { get; } =
        new(2, 1, [RequestKind.Ping, RequestKind.Ephemeral])
        {
            MaxRequests = 2,
            MaxInFlight = 1,
            Reconnects = 1,
            Epochs = 1,
            Ticks = 4,
            ReportsInTime = true,
        };

    /// <summary>A simulation with three servers and two clients. One server may miss a change of leader. After a
    /// <c>sync</c> request, a client must see the earlier writes of the other client.</summary>
    /// <remarks>Only one of two conflicting writes may succeed.</remarks>
    public static ServiceSetup Three { get; } =
        new(3, 2, [RequestKind.SetIfVersion0, RequestKind.Sync, RequestKind.Get])
        {
            MaxRequests = 2,
            MaxInFlight = 1,
            Reconnects = 0,
            Epochs = 1,
        };

    /// <summary>The settings for simulating three servers and a client that moves between them. One server may fail to
    /// notice that the leader has changed.</summary>
    public static ServiceSetup ThreeMoved { get; } =
        new(3, 1, [RequestKind.Set, RequestKind.Get]) { MaxRequests = 2, MaxInFlight = 1, Reconnects = 2, Epochs = 1 };

    /// <summary>The settings for simulating three servers and three clients, with all kinds of requests and faults. The
    /// simulation has too many states for an exhaustive search.</summary>
    public static ServiceSetup Large { get; } = new(3, 3,
        [
            RequestKind.Watch, RequestKind.WatchExists, RequestKind.Get, RequestKind.Set, RequestKind.SetIfVersion0,
            RequestKind.Delete, RequestKind.Create, RequestKind.Ephemeral, RequestKind.Sequential,
            RequestKind.DeleteCreated, RequestKind.SetAndCheck, RequestKind.CreateAndDelete, RequestKind.Sync,
            RequestKind.Ping, RequestKind.CloseSession,
        ])
    {
        MaxRequests = 20,
        MaxInFlight = 4,
        Reconnects = 6,
        Epochs = 3,
        LeaderLosses = 3,
        Restarts = 2,
        Ticks = 8,
    };

    /// <summary>All simulations of the coordination service, by name.</summary>
    public static ImmutableSortedDictionary<string, ServiceSetup> All { get; } =
        ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, new KeyValuePair<string, ServiceSetup>[]
        {
            new("service1", One),
            new("service1r", OneRestarted),
            new("service2", Two),
            new("service2t", TwoTimed),
            new("service3", Three),
            new("service3m", ThreeMoved),
            new("service", Large),
        });

    /// <summary>The names of the simulations whose states the explorer can visit.</summary>
    public static ImmutableArray<string> Explored { get; } = [.. All.Keys.Where(name => name != "service")];

    /// <summary>Describes the simulation with the given name in one line.</summary>
    public static string About(string name) => name switch
    {
        "service1" => "the coordination service on 1 server: a client that doesn't wait for responses",
        "service1r" => "the coordination service on 1 server: restarts from a snapshot and a log",
        "service2" => "the coordination service on 2 servers: a client that moves between them, and watches a znode",
        "service2t" => "the coordination service on 2 servers: a client whose session may expire",
        "service3" => "the coordination service on 3 servers, one of which may miss an epoch: 2 clients",
        "service3m" => "the coordination service on 3 servers, one of which may miss an epoch: a client that moves",
        _ => "the coordination service on 3 servers: 3 clients, and all kinds of requests and faults",
    };

    /// <summary>Creates a simulation of the coordination service at the start of a run.</summary>
    public static ServiceWorld Start(ServiceSetup setup, Rules rules, ImmutableArray<string> invariants = default) =>
        ServiceWorld.Start(setup with
        {
            Rules = settings => rules.New<Server>(settings),
            Invariants = invariants.IsDefault ? [] : invariants,
        });
}
