using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>Checks that the coordination service works again after its faults have stopped.</summary>
public sealed partial record ServiceWorld
{
    /// <summary>The time limit for each stage of the servers' recovery from faults, in rounds. In one round, each
    /// simulated connection delivers one message.</summary>
    private const int RecoveryRounds = 100;

    /// <summary>Extends this simulation with a check that the coordination service recovers after faults. Pending
    /// requests must get responses, and every server must be able to serve a client. The sessions of silent clients
    /// must expire.</summary>
    /// <remarks>In one of the tested scenarios, no client sends anything after the faults have stopped.</remarks>
    public Recovering<ServiceWorld> WithRecovery() => new(this, Recover, variants: Clients.Length + 1);

    private static void Recover(RecoveryRun<ServiceWorld> run)
    {
        const int Any = int.MaxValue;
        run.Change(w => w with
        {
            Setup = w.Setup with
            {
                RequestKinds = [RequestKind.Set],
                MaxRequests = Any,
                Reconnects = Any,
                Ticks = Any,
                Epochs = Any,
                LeaderLosses = 0,
                ReportsInTime = false,
            },
        });
        if (!run.World.Leads(run.World.Broadcast.Leader)) run.Do(new(Elect, run.Variant % run.World.Servers.Length));
        if (run.Variant < run.World.Clients.Length) UseEveryServer(run, c: run.Variant);
        AwaitEndOfSessions(run);
    }

    /// <summary>Tests that every server accepts client <c>c</c>, by connecting to each server in turn and sending a
    /// write. A server refuses a client that has seen a newer zxid than its own. So the test also shows that each
    /// server catches up.</summary>
    private static void UseEveryServer(RecoveryRun<ServiceWorld> run, int c)
    {
        var node = run.World.Servers.Length + c;
        AwaitResponses(run, c);
        for (var server = 0; server < run.World.Servers.Length; server++)
        {
            AwaitSession(run, c, server);
            run.Do(new(SetWatches, node));
            run.Do(new(SendRequest, node));
            AwaitResponses(run, c);
        }
    }

    private static void AwaitSession(RecoveryRun<ServiceWorld> run, int c, int server)
    {
        var isIn = ServiceProgress.ClientsGetIn.Of<ServiceWorld>(w => (
            w.Servers[server],
            w.Clients[c].IsOpen && w.Clients[c].Server == server ? w.Clients[c].Session : SessionId.None));
        run.Await(isIn, RecoveryRounds,
            () =>
            {
                var (client, node) = (run.World.Clients[c], run.World.Servers.Length + c);
                if (client.Server != server || (client.Connection == ConnectionId.None && run.IsTimerDue(node)))
                    run.Do(new(Connect, node, server));
                RecoveryRound(run);
            },
            w => $"server {server + 1} hasn't let client {c + 1} in; "
                + $"the client has seen zxid 0x{w.Clients[c].SeenZxid:x}, "
                + $"and the server has zxid 0x{w.Servers[server].Committed.LastZxid:x}");
    }

    private static void AwaitResponses(RecoveryRun<ServiceWorld> run, int c) =>
        run.Await(ServiceProgress.RequestsAreAnswered.Of<ServiceWorld>(w => w.Clients[c].Waiting), RecoveryRounds,
            () => RecoveryRound(run), w => $"client {c + 1} has no response to {w.Clients[c].Waiting[0].Request}");

    private static void AwaitEndOfSessions(RecoveryRun<ServiceWorld> run)
    {
        run.Note(run.World.Servers.Length, "all clients fall silent");
        run.Await(ServiceProgress.SilentSessionsEnd.Of<ServiceWorld>(w => w.Servers), RecoveryRounds,
            () =>
            {
                run.Change(w => w with { NowMs = w.NowMs + ServiceSetup.HeartbeatMs });
                RecoveryRound(run);
            },
            w => Words.List(w.Servers.Select((s, i) =>
                $"server {i + 1} has {Words.Count(s.Committed.Sessions.Count, "session")}")));
    }

    private static void RecoveryRound(RecoveryRun<ServiceWorld> run) => run.DoAll(move =>
        move.Kind is Deliver or Commit or Join or NoticeClose or LoseLeader
        || (move.Kind == Fire && run.IsTimerDue(move.Owner)));
}
