using Microsoft.Coyote;
using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Coordination;
using Reference.Worlds.Catalog;
using Reference.Worlds.Services;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>Simulates the ZooKeeper service. The correct code must keep all invariants, and each deliberate bug must
/// break one.</summary>
public class ServiceWorldTests
{
    public static TheoryData<string> Names => [.. ServiceWorlds.All.Keys];

    [Theory, MemberData(nameof(Names))]
    [Trait("Tier", "Full")]
    public void Simulated_runs_of_the_service_break_no_invariant(string name) =>
        AssertNoBug(SimulatedRuns.Run(
            name, () => ServiceWorlds.Start(ServiceWorlds.All[name], Rules.Correct), seed: 5, runs: 400));

    [Fact, Trait("Tier", "Full")]
    public void Simulated_runs_of_the_large_world_reach_every_goal()
    {
        var result = SimulatedRuns.Run("service", () => ServiceWorlds.Start(ServiceWorlds.Large, Rules.Correct),
            seed: 1, runs: 500);
        AssertNoBug(result);
        Assert.Empty(result.Reached.Where(goal => goal.Value == 0).Select(goal => goal.Key));
    }

    [Fact, Trait("Tier", "Full")]
    public void Nested_znodes_containers_and_lasting_watches_break_no_invariant()
    {
        string[] paths = ["/a", "/a/x", "/c"];
        var requests = paths.SelectMany(path => new Request[]
        {
            Requests.Create(path), Requests.Create(path, CreateMode.Container),
            Requests.Create(path, CreateMode.Ephemeral), new DeleteRequest(path, 0), Requests.Set(path, "e", 1),
            Requests.Multi(Requests.Create(path), Requests.Set(path, "f", 0), new CheckRequest("/a", 0)),
            new SetAclRequest(path, AclList.Open, 0), new GetChildrenRequest(path, true, false),
            new AddWatchRequest(path, WatchMode.PersistentRecursive), new RemoveWatchesRequest(path, WatcherType.Any),
        });
        var kinds = ServiceWorlds.Large.RequestKinds.AddRange(requests.Select(r => new RequestKind($"{r}", _ => r)));
        // The invariants from COORD-INV-19 on know only the watches of the usual requests.
        var start = ServiceWorlds.Start(ServiceWorlds.Large with { RequestKinds = kinds }, Rules.Correct,
            [.. Enumerable.Range(1, 18).Select(number => $"COORD-INV-{number}")]);

        AssertNoBug(SimulatedRuns.Run("service", () => start, seed: 1, runs: 150));
    }

    [Fact, Trait("Tier", "Full")]
    public void The_same_seed_gives_the_same_state_hashes()
    {
        static ulong Chain(ulong seed) =>
            SimulatedRuns.Run("service", () => ServiceWorlds.Start(ServiceWorlds.Large, Rules.Correct),
                seed, runs: 10, chain: true).Chain;
        Assert.Equal(Chain(11), Chain(11));
        Assert.NotEqual(Chain(11), Chain(12));
    }

    [Fact]
    public void Coyote_finds_no_bug_in_the_service()
    {
        var strategy = Configuration.Create()
            .WithTestingIterations(40).WithPrioritizationStrategy(false, 10).WithRandomGeneratorSeed(2);
        var report =
            CoyoteRuns.Explore(() => ServiceWorlds.Start(ServiceWorlds.Large, Rules.Correct), strategy, nodes: 6);
        Assert.Empty(report.BugReports);
        Assert.Empty(report.UncontrolledInvocations);
    }

    // Explores small worlds completely. The expected number of states shows when a change of the code changes a world.
    // The commands `explore service3m` and `explore service2t` explore the two larger worlds.
    [Theory]
    [InlineData("service1",
        "a leader had several outstanding transactions", "a multi failed", "a multi succeeded",
        "a sequential znode was created", "a read waited for a write", "transactions were replayed")]
    [InlineData("service1r",
        "transactions were replayed", "a proposal was lost", "a proposal outlived its leader", "a multi succeeded")]
    [Trait("Tier", "Full")]
    public void No_state_of_a_small_world_breaks_an_invariant(string name, params string[] goals)
    {
        var found = Checking.ExploredWorldTests.FixpointOf(name);
        foreach (var goal in goals) Assert.True(found.Reached[goal] > 0, $"no run reached '{goal}'");
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("service2",
        "a client had seen newer data than its server", "a reconnected client got a missed event", "a watch fired",
        "a session closed", "a session moved", "a server caught up by a snapshot",
        "a deposed server closed its connections")]
    [InlineData("service3",
        "a server was left behind", "a sync was answered", "a leader had several outstanding transactions",
        "a proposal was lost")]
    public void No_state_of_a_world_with_several_servers_breaks_an_invariant(string name, params string[] goals) =>
        No_state_of_a_small_world_breaks_an_invariant(name, goals);

    /// <summary>Covers the invariants for which the zoo has no bug of their own.</summary>
    [Theory, Trait("Tier", "Full")]
    [InlineData(typeof(MultiHalfApplied), "COORD-INV-6")]
    [InlineData(typeof(VersionCheckAtApply), "COORD-INV-7")]
    [InlineData(typeof(ReadOvertakesWrite), "COORD-INV-13")]
    [InlineData(typeof(WatchLostOnMove), "COORD-INV-15")]
    [InlineData(typeof(SyncAnsweredLocally), "COORD-INV-18")]
    [InlineData(typeof(RefusalAnsweredAsDone), "COORD-INV-18")]
    [InlineData(typeof(ReadsWhatIsProposed), "COORD-INV-19")]
    [InlineData(typeof(ReportsAreForgotten), "COORD-INV-22")]
    public void An_invariant_notices_the_bug_that_it_is_there_for(Type mutant, string invariant)
    {
        var setup = invariant == "COORD-INV-22"
            ? ServiceWorlds.TwoTimed with { MaxRequests = 6, Ticks = 8, Epochs = 0, RequestKinds = [RequestKind.Ping] }
            : invariant == "COORD-INV-7" ? ServiceWorlds.Two : ServiceWorlds.Large;
        var result = SimulatedRuns.Run("service",
            () => ServiceWorlds.Start(setup, Rules.Correct.With(mutant), [invariant]), seed: 1, runs: 3_000);
        Assert.Equal(invariant, result.Found?.Broken.Invariant);
        AssertNoBug(SimulatedRuns.Run("service", () => ServiceWorlds.Start(setup, Rules.Correct, [invariant]),
            seed: 1, runs: result.Runs));
    }

    /// <summary>A bug: a server responds to a read before the same client's earlier write.</summary>
    public sealed class ReadOvertakesWrite(Settings settings) : Server(settings)
    {
        /// <inheritdoc/>
        protected override bool MustWait(Connection c) => false;
    }

    /// <summary>A bug: a server responds to a sync request immediately, without waiting for the leader.</summary>
    public sealed class SyncAnsweredLocally(Settings settings) : Server(settings)
    {
        /// <inheritdoc/>
        protected override Step<ServerState, Effect> OnRequested(ServerState s, Requested i) =>
            i.Request is SyncRequest r && s.Connections.TryGetValue(i.Connection, out var c)
                && c.Phase == ConnectionPhase.Open && c.Waiting.IsEmpty
                ? new(s, [new Reply(i.Connection, i.Xid, s.Committed.LastZxid, new SyncResult(r.Path))])
                : base.OnRequested(s, i);
    }

    /// <summary>A bug: a server reports success although it has refused the client's write.</summary>
    public sealed class RefusalAnsweredAsDone(Settings settings) : Server(settings)
    {
        /// <inheritdoc/>
        protected override ServerState Answer(ServerState s, Transaction transaction, Applied applied,
            ImmutableArray<Effect>.Builder effects) =>
            base.Answer(s,
                transaction.Operation is Fail { Error: ErrorCode.BadVersion }
                    ? transaction with { Operation = new SetData("/a", Blob.None, 0) }
                    : transaction,
                applied, effects);
    }

    /// <summary>A bug: clients of the leader can read transactions that aren't committed yet.</summary>
    public sealed class ReadsWhatIsProposed(Settings settings) : Server(settings)
    {
        /// <inheritdoc/>
        protected override ServerState AnswerRead(ServerState s, Connection c, Pending read,
            ImmutableArray<Effect>.Builder effects)
        {
            var first = effects.Count;
            var exposed = s.Leadership is { } l ? s with { Committed = l.Proposed } : s;
            var after = base.AnswerRead(exposed, c, read, effects) with { Committed = s.Committed };
            for (var i = first; i < effects.Count; i++)
                if (effects[i] is Reply reply) effects[i] = reply with { Zxid = s.Committed.LastZxid };
            return after;
        }
    }

    /// <summary>A bug: the leader ignores its followers' reports about active sessions.</summary>
    public sealed class ReportsAreForgotten(Settings settings) : Server(settings)
    {
        /// <inheritdoc/>
        protected override Step<ServerState, Effect> OnTouched(ServerState s, Touched m, Moment at) => new(s, []);
    }

    private static void AssertNoBug(SimulationResult result) => Assert.True(result.Found is null, result.ToString());
}
