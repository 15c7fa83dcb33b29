using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Services;

namespace Reference.Systematic.Worlds;

/// <summary>Tests two ways to check the responses of servers: searching for a linearizable order of the requests, and
/// evaluating invariants.</summary>
public class LinearizabilityTests
{
    private static readonly SessionId Ann = new(1), Bob = new(2);
    private static readonly Specification First = Specification.Of(ServiceState.Initial) with { Sessions = [Ann, Bob] };

    private static readonly ServiceSetup Small = new(
        3, 2, [RequestKind.SetIfVersion0, RequestKind.Set, RequestKind.Sync, RequestKind.Get, RequestKind.Delete])
    {
        MaxRequests = 10,
        MaxInFlight = 1,
        Reconnects = 3,
        Epochs = 2,
        LeaderLosses = 1,
        Invariants = ["none"],
    };

    [Fact]
    public void A_read_shows_every_write_that_was_acknowledged_before() =>
        Assert.False(Linearizability.Holds(First,
        [
            Call(Ann, Requests.Create("/b"), 1, 2, "/b"),
            Call(Bob, new ExistsRequest("/b", false), 3, 4, ErrorCode.NoNode),
        ]));

    [Fact]
    public void A_read_may_show_a_concurrent_write_or_not()
    {
        Assert.True(Linearizability.Holds(First,
        [
            Call(Ann, Requests.Create("/b"), 1, 4, "/b"),
            Call(Bob, new ExistsRequest("/b", false), 2, 3, ErrorCode.NoNode),
        ]));
        Assert.True(Linearizability.Holds(First,
            [Call(Ann, Requests.Create("/b"), 1, 4, "/b"), Call(Bob, new ExistsRequest("/b", false), 2, 3, "v0")]));
    }

    [Fact]
    public void A_write_without_a_response_may_take_effect_late_but_is_never_undone()
    {
        var never = new ClientCall(Ann, Requests.Create("/b"), 1, int.MaxValue, default);
        Assert.True(Linearizability.Holds(First,
        [
            never,
            Call(Bob, new ExistsRequest("/b", false), 2, 3, ErrorCode.NoNode),
            Call(Bob, new ExistsRequest("/b", false), 4, 5, "v0"),
        ]));
        Assert.False(Linearizability.Holds(First,
        [
            never,
            Call(Bob, new ExistsRequest("/b", false), 2, 3, "v0"),
            Call(Bob, new ExistsRequest("/b", false), 4, 5, ErrorCode.NoNode),
        ]));
    }

    [Fact]
    public void Only_one_of_two_writes_succeeds_if_both_expect_the_same_version()
    {
        var create = Call(Ann, Requests.Create("/b"), 1, 2, "/b");
        var one = Call(Ann, Requests.Set("/b", "x", 0), 3, 6, "v1");
        Assert.True(Linearizability.Holds(First,
            [create, one, Call(Bob, Requests.Set("/b", "y", 0), 4, 5, ErrorCode.BadVersion)]));
        Assert.False(Linearizability.Holds(First, [create, one, Call(Bob, Requests.Set("/b", "y", 0), 4, 5, "v1")]));
    }

    [Fact, Trait("Tier", "Full")]
    public void Both_checks_accept_the_correct_rules()
    {
        for (ulong seed = 0; seed < 400; seed++)
        {
            var (history, invariantsHeld, first) = Run(Rules.Correct, seed);
            Assert.True(invariantsHeld, $"seed {seed}");
            Assert.True(Linearizability.Holds(first, history), $"seed {seed}");
        }
    }

    [Theory]
    [InlineData(typeof(ServiceWorldTests.SyncAnsweredLocally))]
    [InlineData(typeof(ServiceWorldTests.RefusalAnsweredAsDone))]
    [Trait("Tier", "Full")]
    public void The_invariants_notice_every_run_that_is_not_linearizable(Type mutant)
    {
        var (wrong, nonlinearizable) = (0, 0);
        for (ulong seed = 0; seed < 400; seed++)
        {
            var (history, invariantsHeld, first) = Run(Rules.Correct.With(mutant), seed);
            var holds = Linearizability.Holds(first, history);
            Assert.True(holds || !invariantsHeld, $"seed {seed}: the run isn't linearizable, but no invariant noticed");
            if (!invariantsHeld) wrong++;
            if (!holds) nonlinearizable++;
        }
        Assert.True(nonlinearizable > 0 && wrong >= nonlinearizable,
            $"{wrong} runs broke an invariant, {nonlinearizable} aren't linearizable");
    }

    /// <summary>Runs a small simulation. Returns three things: the history of requests and responses, a flag that is
    /// true if all invariants held, and the initial state.</summary>
    private static (List<ClientCall> History, bool InvariantsHeld, Specification First) Run(Rules rules, ulong seed)
    {
        var world = ServiceWorlds.Start(Small, rules, Small.Invariants);
        var first = world.ClientHistory.ModelByZxid.Values.Last();
        var draws = new Draws(seed);
        var history = new List<ClientCall>();
        var open = new (Request Request, int Asked, int SyncedAt)?[Small.Clients];
        var synced = new int?[Small.Clients];
        var moves = new List<Move>();
        bool IsFromLeader(Move m) => m.Kind == 0 && m.Other == world.Broadcast.Leader;
        for (var time = 1; time <= 120; time++)
        {
            moves.Clear();
            world.Moves(moves);
            if (moves.Count == 0) break;
            // The leader's messages are often delayed, so that followers lag.
            if (draws.Below(8) > 0 && moves.Exists(m => !IsFromLeader(m))) moves.RemoveAll(IsFromLeader);
            var before = world;
            world = world.After(moves[draws.Below(moves.Count)])!;
            for (var c = 0; c < Small.Clients; c++)
            {
                var (was, now) = (before.Clients[c], world.Clients[c]);
                if (now.Connection != was.Connection && open[c] is { } cut)
                {
                    if (cut.Request is WriteRequest and not SyncRequest)
                        history.Add(new(was.Session, cut.Request, cut.Asked, int.MaxValue, default));
                    (open[c], synced[c]) = (null, null);
                }
                if (now.Xid > was.Xid)
                {
                    var request = world.LastRequest!;
                    open[c] = (request, time, synced[c] ?? -1);
                    synced[c] = null;
                }
                foreach (var (_, reply) in world.ToClients.Where(h => h.Client == c && h.Effect is Reply { Xid: > 0 }))
                {
                    var (request, asked, syncedAt) = open[c]!.Value;
                    var outcome = Outcome.Of(((Reply)reply).Result);
                    open[c] = null;
                    if (request is SyncRequest) synced[c] = asked;
                    else if (request is WriteRequest) history.Add(new(now.Session, request, asked, time, outcome));
                    else if (syncedAt >= 0) history.Add(new(now.Session, request, syncedAt, time, outcome));
                }
            }
        }
        for (var c = 0; c < Small.Clients; c++)
            if (open[c] is { Request: WriteRequest and not SyncRequest } last)
                history.Add(new(world.Clients[c].Session, last.Request, last.Asked, int.MaxValue, default));
        return (history, world.ClientHistory.Violations.IsEmpty, first);
    }

    private static ClientCall Call(SessionId session, Request request, int asked, int answered, string text) =>
        new(session, request, asked, answered, new(ErrorCode.Ok, text));

    private static ClientCall Call(SessionId session, Request request, int asked, int answered, ErrorCode error) =>
        new(session, request, asked, answered, new(error, ""));
}
