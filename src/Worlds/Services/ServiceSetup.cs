using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>A kind of request that a simulated client may send.</summary>
/// <param name="Name">A short display name.</param>
/// <param name="Make">Creates the request, or returns null if it makes no sense now.</param>
public sealed record RequestKind(string Name, Func<ServiceClient, Request?> Make)
{
    /// <summary>Creates a persistent znode.</summary>
    public static RequestKind Create { get; } = new("create", _ => Requests.Create("/b"));

    /// <summary>A request that creates an ephemeral sequential znode, whose name ends with a number.</summary>
    public static RequestKind Ephemeral { get; } =
        new("create ephemeral", _ => Requests.Create("/e-", CreateMode.EphemeralSequential));

    /// <summary>Creates a persistent sequential znode, whose name ends with a number.</summary>
    public static RequestKind Sequential { get; } =
        new("create sequential", _ => Requests.Create("/s-", CreateMode.PersistentSequential));

    /// <summary>Deletes the last sequential znode that the client has created.</summary>
    public static RequestKind DeleteCreated { get; } =
        new("delete what was given", c => c.CreatedPath is null ? null : new DeleteRequest(c.CreatedPath, -1));

    /// <summary>Changes the data of a znode, if its version is still 0.</summary>
    public static RequestKind SetIfVersion0 { get; } = new("set at version 0", _ => Requests.Set("/a", "x", 0));

    /// <summary>Changes the data of a znode, whatever its version is.</summary>
    public static RequestKind Set { get; } = new("set", _ => Requests.Set("/a", "y"));

    /// <summary>Deletes a znode.</summary>
    public static RequestKind Delete { get; } = new("delete", _ => new DeleteRequest("/a", -1));

    /// <summary>A multi request that changes the znode <c>/a</c>, but only if the znode <c>/b</c> exists.</summary>
    public static RequestKind SetAndCheck { get; } =
        new("multi", _ => Requests.Multi(Requests.Set("/a", "m"), new CheckRequest("/b", -1)));

    /// <summary>Creates and deletes a znode in the same transaction.</summary>
    public static RequestKind CreateAndDelete { get; } =
        new("multi create delete", _ => Requests.Multi(Requests.Create("/t"), new DeleteRequest("/t", -1)));

    /// <summary>Reads a znode, and sets a watch on it.</summary>
    public static RequestKind Watch { get; } = new("get and watch", _ => new GetDataRequest("/a", true));

    /// <summary>Asks whether a znode exists, and sets a watch that reports its creation.</summary>
    public static RequestKind WatchExists { get; } = new("exists and watch", _ => new ExistsRequest("/b", true));

    /// <summary>Reads a znode.</summary>
    public static RequestKind Get { get; } = new("get", _ => new GetDataRequest("/a", false));

    /// <summary>A sync request. The server responds once it has applied all transactions that were committed before the
    /// request.</summary>
    public static RequestKind Sync { get; } = new("sync", _ => new SyncRequest("/a"));

    /// <summary>A ping request, which tells the server that the client is still alive.</summary>
    public static RequestKind Ping { get; } = new("ping", _ => new PingRequest());

    /// <summary>Ends the client's session.</summary>
    public static RequestKind CloseSession { get; } = new("close session", _ => new CloseSessionRequest());
}

/// <summary>The limits of a simulated coordination service. They say how many requests and faults may happen in one
/// run.</summary>
/// <param name="Servers">The number of servers.</param>
/// <param name="Clients">The number of clients. Each client begins with a session.</param>
/// <param name="RequestKinds">The requests that clients may send.</param>
public sealed record ServiceSetup(int Servers, int Clients, ImmutableArray<RequestKind> RequestKinds)
{
    /// <summary>Creates the state machine of a server, possibly with a deliberate bug.</summary>
    public Func<Settings, Server> Rules { get; init; } = settings => new(settings);

    /// <summary>The timeout of every session, in milliseconds.</summary>
    public const int TimeoutMs = 100;

    /// <summary>The interval between a follower's heartbeats to its leader, in milliseconds. This is also the length of
    /// one tick of the simulated clock.</summary>
    public const int HeartbeatMs = 50;

    /// <summary>The maximum number of requests that each client sends in one run.</summary>
    public int MaxRequests { get; init; } = 3;

    /// <summary>The maximum number of requests that a client has in flight at the same time.</summary>
    public int MaxInFlight { get; init; } = 2;

    /// <summary>The maximum number of times that each client connects again in one run.</summary>
    public int Reconnects { get; init; } = 1;

    /// <summary>The maximum number of new epochs in one run.</summary>
    public int Epochs { get; init; }

    /// <summary>The maximum number of times that followers lose their leader in one run.</summary>
    public int LeaderLosses { get; init; }

    /// <summary>The maximum number of server restarts in one run.</summary>
    public int Restarts { get; init; }

    /// <summary>The maximum number of clock ticks in one run.</summary>
    public int Ticks { get; init; }

    /// <summary>If true, the simulation ensures that a follower's report of its active client sessions always reaches
    /// the leader within one heartbeat interval.</summary>
    public bool ReportsInTime { get; init; }

    /// <summary>The ids of the invariants to check, such as COORD-INV-1. If the list is empty, all invariants are
    /// checked.</summary>
    public ImmutableArray<string> Invariants { get; init; } = [];

    /// <summary>Creates the state machine of each server.</summary>
    public ImmutableArray<Server> Cores() =>
        [.. Enumerable.Range(1, Servers).Select(id => Rules(new(new(id))
        {
            MinSessionTimeoutMs = TimeoutMs,
            MaxSessionTimeoutMs = TimeoutMs,
            HeartbeatMs = HeartbeatMs,
        }))];

    /// <summary>Returns whether the invariant with the given id is checked.</summary>
    public bool Checks(string invariant) => Invariants.IsEmpty || Invariants.Contains(invariant);
}
