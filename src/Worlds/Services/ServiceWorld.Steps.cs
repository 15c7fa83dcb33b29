using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Services;

public sealed partial record ServiceWorld
{
    private ServiceWorld With(int client, ServiceClient with) => this with { Clients = Clients.SetItem(client, with) };

    private ServiceWorld With(ulong goals) => this with { Reached = Reached | goals };

    private static ulong Goal(int own) => 1ul << (HistoryGoals.Length + own);

    /// <summary>Builds a connection id from a client's index and the client's connection counter. The methods
    /// <c>ClientOf</c> and <c>NumberOf</c> extract these two values again.</summary>
    private static ConnectionId ConnectionOf(int c, int number) => new(number / 16 * 256 + (c + 1) * 16 + number % 16);

    private static int ClientOf(ConnectionId connection) => (int)(connection.Value / 16 % 16) - 1;

    private static long NumberOf(ConnectionId connection) => connection.Value / 256 * 16 + connection.Value % 16;

    private ServiceWorld AfterRequest(int c, Request request)
    {
        var client = Clients[c];
        var xid = request is PingRequest ? -2 : client.Xid + 1;
        var world = this with { RequestCounts = RequestCounts.SetItem(c, RequestCounts[c] + 1), LastRequest = request };
        return world.With(c, client with { Xid = Math.Max(client.Xid, xid) }).Send(c, xid, request);
    }

    private ServiceWorld Send(int c, int xid, Request request)
    {
        var client = Clients[c];
        var world = With(c, client with { Waiting = client.Waiting.Add(new(xid, request)) }) with
        {
            Trail = Lines.Of($"client {c + 1} at {client.Server + 1} sends request {xid} {request}"),
        };
        return world.Step(client.Server, new Requested(client.Connection, xid, request, Now));
    }

    /// <summary>A client connects to a server. From now on, the client ignores its old connection.</summary>
    private ServiceWorld AfterConnect(int c, int server)
    {
        var old = Clients[c];
        var number = old.Reconnects + 1;
        var connection = ConnectionOf(c, number);
        var client = old.AfterDisconnect() with { Server = server, Connection = connection, Reconnects = number };
        var world = this with
        {
            ClientHistory = ClientHistory.WithoutConnection(old.Connection),
            ServiceHistory = ServiceHistory.WithoutConnection(old.Connection),
            Trail = [$"client {c + 1} connects to {server + 1}, session {old.Session}, last zxid 0x{old.SeenZxid:x}"],
        };
        return world.With(c, client).Step(server, new ConnectRequested(
            connection, "127.0.0.1", old.SeenZxid, ServiceSetup.TimeoutMs,
            old.Session, old.Password, (ulong)connection.Value, (ulong)c + 1, Now));
    }

    /// <summary>Delivers the next message from one server to another.</summary>
    private ServiceWorld AfterDelivery(int from, int to)
    {
        var message = Broadcast.Queue(from, to)[0];
        var world = this with { Broadcast = Broadcast.Take(from, to), Trail = [] };
        if (message is null) return world.DeliverNext(to);
        return (world with { Trail = Lines.Of($"{from + 1}→{to + 1} {message}") })
            .Step(to, new Received(new(from + 1), message, Now));
    }

    /// <summary>Commits the next transaction, because a quorum has it. The leader applies the transaction, and informs
    /// its followers.</summary>
    private ServiceWorld AfterCommit()
    {
        var followers = Enumerable.Range(0, Servers.Length).Where(Follows);
        var next = Broadcast.Log[Broadcast.Committed];
        var world = this with
        {
            Broadcast = Broadcast.Commit(followers),
            Trail = Lines.Of($"{Broadcast.Leader + 1} commits {next}"),
        };
        return world.Step(Broadcast.Leader, next);
    }

    private ServiceWorld DeliverNext(int i)
    {
        var next = Broadcast.Log[Broadcast.Delivered[i]];
        return (this with { Broadcast = Broadcast.Deliver(i), Trail = Trail.And($"{i + 1} delivers {next}") })
            .Step(i, next);
    }

    /// <summary>Lets server <c>i</c> join the current leader. The server catches up on missed transactions before it
    /// accepts clients.</summary>
    private ServiceWorld AfterJoin(int i, bool bySnapshot)
    {
        var way = bySnapshot ? " with a snapshot" : "";
        var world = this with { Trail = [$"{i + 1} joins epoch {Broadcast.Epoch} of {Broadcast.Leader + 1}{way}"] };
        if (bySnapshot)
        {
            var delivered = world.Broadcast.Delivered.SetItem(i, world.Broadcast.Committed);
            world = world with { Broadcast = world.Broadcast with { Delivered = delivered } };
            world = world.Step(i, new Restored(NodeAt(Broadcast.Leader).Snapshot())).With(Goal(4));
        }
        return world.CatchUp(i).Step(i, new Activated(Broadcast.Epoch, new(Broadcast.Leader + 1), Now));
    }

    private ServiceWorld CatchUp(int i)
    {
        var world = this;
        while (world.Broadcast.Delivered[i] < world.Broadcast.Committed) world = world.DeliverNext(i);
        return world;
    }

    /// <summary>Begins a new epoch with a new leader. If <c>leftOut</c> is a server's index rather than −1, that server
    /// misses the change of leader and continues in the old epoch.</summary>
    /// <remarks>The first <paramref name="kept"/> uncommitted proposals survive.</remarks>
    private ServiceWorld AfterElection(int leader, int leftOut, int kept)
    {
        var lost = Broadcast.Outstanding - kept;
        var without = leftOut < 0 ? "" : $" without {leftOut + 1}";
        var world = this with
        {
            Trail = [$"{leader + 1} is elected{without}; {kept} of {Broadcast.Outstanding} proposals survive"],
        };
        for (var i = 0; i < Servers.Length; i++)
        {
            if (i == leftOut) continue;
            if (world.Servers[i].Role != Role.Inactive) world = world.Step(i, new Deposed());
            var queues = world.Broadcast.Queues;
            world = world with { Broadcast = world.Broadcast.Disconnect(i) };
            // Messages that are in flight to the server that misses the election may still arrive.
            if (leftOut >= 0)
            {
                var pair = i * Servers.Length + leftOut;
                var restored = world.Broadcast.Queues.SetItem(pair, queues[pair]);
                world = world with { Broadcast = world.Broadcast with { Queues = restored } };
            }
        }
        world = world with { Broadcast = world.Broadcast.BeginEpoch(leader, kept) };
        world = world.CatchUp(leader).Step(leader, new Activated(world.Broadcast.Epoch, new(leader + 1), Now));
        return world.With((lost > 0 ? Goal(0) : 0) | (kept > 0 ? Goal(1) : 0) | (leftOut >= 0 ? Goal(2) : 0));
    }

    /// <summary>Makes server <c>i</c> inactive. If the server is a follower, it stops following its leader. If the
    /// server is still leading an old epoch, it steps down.</summary>
    private ServiceWorld AfterLeaderLoss(int i)
    {
        var spent = IsStale(i) ? Spent : Spent with { Losses = Spent.Losses + 1 };
        return (this with { Broadcast = Broadcast.Disconnect(i), Spent = spent, Trail = [$"{i + 1} loses its leader"] })
            .Step(i, new Deposed());
    }

    /// <summary>Restarts server <c>i</c> from a snapshot. The server then applies some transactions again, although the
    /// snapshot already contains them. The parameter <c>replayed</c> is the number of these transactions.</summary>
    private ServiceWorld AfterRestart(int i, int replayed)
    {
        var world = this with
        {
            Broadcast = Broadcast.Disconnect(i),
            Spent = Spent with { Restarts = Spent.Restarts + 1 },
            Trail = [$"{i + 1} restarts with {Servers[i].Committed}, and delivers {replayed} transactions again"],
        };
        if (Servers[i].Role != Role.Inactive) world = world.Step(i, new Deposed());
        world = world with
        {
            Servers = world.Servers.SetItem(i, world.NodeAt(i).Restarted().State),
            Broadcast = world.Broadcast with
            {
                Delivered = world.Broadcast.Delivered.SetItem(i, world.Broadcast.Delivered[i] - replayed),
            },
        };
        for (var r = 0; r < replayed; r++) world = world.DeliverNext(i);
        return replayed > 0 ? world.With(Goal(3)) : world;
    }

    /// <summary>A node keeps only its state here: proposals are in the broadcast, and alarms need no setting.</summary>
    private ServerNode NodeAt(int i) => new(Cores[i], Servers[i]);

    /// <summary>Passes an input to a server's state machine, carries out the effects, and checks all
    /// invariants.</summary>
    /// <remarks>The simulation finishes an event even if the event violates an invariant, so that the user can continue
    /// the run.</remarks>
    private ServiceWorld Step(int i, Input input)
    {
        var before = Servers[i];
        ServerStep taken;
        try
        {
            taken = NodeAt(i).Take(input);
        }
        catch (InvalidOperationException contradiction)
        {
            return Broken is not null ? this : this with
            {
                Broken = new("COORD-INV-21",
                    "a committed transaction can always be applied to the state that the transactions before it left",
                    $"server {i + 1}, {input}: {contradiction.Message}"),
                Verdicts = new(this, new(new(i + 1), before, input, new(before, []))),
            };
        }
        var step = taken.Step;
        Narrator?.Add(i, before, input, step, NowMs);
        var world = this with
        {
            Servers = Servers.SetItem(i, step.State),
            ServiceHistory = ServiceHistory.After(new(i + 1), before, input, step),
            ClientHistory = ClientHistory.After(new(i + 1), before, input, step),
            Trail = step.Ignored is null ? Trail : Trail.And($"{i + 1} ignores {input}: {step.Ignored}"),
        };
        foreach (var (to, message) in taken.ToClients) world = world.SendToClient(i, to, message);
        foreach (var (to, message) in taken.ToServers) world = world.SendToServer(i, to.Value - 1, message);
        foreach (var (_, proposed) in world.Leads(i) ? taken.Proposals : []) world = world.Propose(i, proposed);
        if (Broken is not null) return world;
        world = world.CheckInvariants(i, before, input);
        return world.Broken is null ? world : world with { Verdicts = new(this, world.ServiceHistory.Latest!) };
    }

    private ServiceWorld Propose(int i, Transaction proposed) =>
        this with { Broadcast = Broadcast.Propose(proposed), Trail = Trail.And($"{i + 1} proposes {proposed}") };

    private ServiceWorld SendToServer(int i, int to, Message message) => Leads(i) && Follows(to)
        || Follows(i) && Leads(to) ? this with { Broadcast = Broadcast.Send(i, to, message) } : this;

    private ServiceWorld SendToClient(int i, ConnectionId connection, Effect effect)
    {
        for (var c = 0; c < Clients.Length; c++)
        {
            if (Clients[c].Connection != connection) continue;
            var world = With(c, Clients[c].Receive(effect)) with
            {
                ToClients = ToClients.Add((c, effect)),
                Trail = Trail.And($"{i + 1}→client {c + 1} {effect}"),
            };
            return world.With(effect is Reply { Result: SyncResult } ? Goal(5) : 0);
        }
        return this;
    }

    private ServiceWorld CheckInvariants(int i, ServerState before, Input input)
    {
        var after = Servers[i];
        Broken? broken = null;
        foreach (var invariant in Invariants.OfServers)
            if (broken is null && Setup.Checks(invariant.Rule) && !invariant.Holds(after))
                broken = new(invariant.Rule, invariant.Claim, $"server {i + 1}, after {input}: {after}");
        foreach (var invariant in Invariants.OfSteps)
            if (broken is null && Setup.Checks(invariant.Rule) && !invariant.Holds((before, after)))
                broken = new(invariant.Rule, invariant.Claim, $"server {i + 1}, by {input}: {before} became {after}");
        foreach (var invariant in ServiceHistory.Invariants)
            if (broken is null && Setup.Checks(invariant.Rule) && !invariant.Holds(ServiceHistory))
                broken = new(invariant.Rule, invariant.Claim, $"server {i + 1}, after {input}: {after}");
        foreach (var invariant in ClientHistory.Invariants)
            if (broken is null && IsChecked(invariant.Rule) && !invariant.Holds(ClientHistory))
                broken = new(invariant.Rule, invariant.Claim, ClientHistory.Violations[invariant.Rule]);
        var reached = Reached;
        for (var goal = 0; goal < HistoryGoals.Length; goal++)
            if ((reached >> goal & 1) == 0 && HistoryGoals[goal].Reached(ServiceHistory)) reached |= 1ul << goal;
        return this with { Broken = broken, Reached = reached };
    }

    /// <summary>Returns whether this simulation checks the given invariant. The invariant that no session expires early
    /// (COORD-INV-22) is checked only if the setting <c>ReportsInTime</c> is on.</summary>
    private bool IsChecked(string id) => Setup.Checks(id) && (id != "COORD-INV-22" || Setup.ReportsInTime);
}
