using System.Collections.Concurrent;
using Microsoft.Coyote.Runtime;
using Microsoft.Coyote.Specifications;
using Reference.Checking;
using Reference.Coyote;
using Reference.Coyote.Runs;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Controlled = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Systematic.Coyote;

/// <summary>What Coyote's exhaustive search and our explorer have reached in one world.</summary>
/// <param name="Broken">The invariant that a schedule breaks, which ends the search.</param>
internal sealed record Exhaustion(
    ExplorationResult? Result, string? Broken, IReadOnlySet<ulong> States, Func<IReadOnlySet<ulong>> Explorer);

/// <summary>Runs a small world under Coyote's exhaustive search, with one operation for each of its nodes.</summary>
internal sealed class ExhaustedCores : IStageVisitor<Exhaustion>
{
    private static readonly WorldEntry[] Forms =
    [
        Entries.Cluster("failover", rules => ClusterWorlds.Cluster(rules, brokers: 2, minInSync: 1, crashes: 0)),
        Entries.Ensemble("epoch", EnsembleWorlds.Oracle(servers: 2, rounds: 2, crashes: 0, breaks: 0, proposals: 1)),
        WorldEntry.Of("heartbeat", Areas.Groups, () => "a consumer group with clocks: 1 member, 2 generations", 2,
            v => new TimedGroup(
                GroupWorlds.TimedGroup(v.Rules, v.Invariants, members: 1, generations: 2) with { Narrates = false }),
            typeof(Coordinator), typeof(GroupConsumer)),
    ];

    public static Exhaustion Of(string form, Rules rules) => Forms.Single(world => world.Name == form)
        .Unguarded(new(rules, [], Narrates: false, Reduced: false)).Accept(new ExhaustedCores());

    public Exhaustion Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld>
    {
        var search = new Search<TWorld>(make());
        ExplorationResult? result = null;
        try
        {
            result = CoyoteTest.Explore(() => search.Run(nodes), configure: null, new(int.MaxValue, Preemptions: null));
        }
        catch (InvalidOperationException) when (search.Broken is not null)
        {
            // The caller gets the invariant.
        }
        return new(result, search.Broken?.Invariant, search.States, () => ExplorersStates(make));
    }

    private static HashSet<ulong> ExplorersStates<TWorld>(Func<TWorld> make) where TWorld : class, IWorld<TWorld>
    {
        ConcurrentBag<ulong> states = [];
        Explorer.Run(new WorldModel<TWorld>(make, 0, world =>
        {
            states.Add(world.Fingerprint(0));
            return null;
        }), new(long.MaxValue));
        return [.. states];
    }

    private sealed class Search<TWorld>(TWorld start) where TWorld : class, IWorld<TWorld>
    {
        public HashSet<ulong> States { get; } = [];

        public Broken? Broken { get; private set; }

        public Task Run(int nodes)
        {
            var (world, state, waiting) = (start, start.Fingerprint(0), 0);
            List<Move> moves = [];
            CoyoteTest.DescribeState(() => state);
            for (var node = 0; node < nodes; node++) Start(node);

            // The world begins when all nodes wait, or each state would also occur with some that haven't started.
            Operation.PauseUntil(() => waiting == nodes);
            Enter(start);
            Operation.PauseUntil(() => moves is []);
            return Task.CompletedTask;

            void Start(int node) => Controlled.Run(() =>
            {
                for (waiting++; ;)
                {
                    if (ExploredThread.Current is not { } thread) return;
                    thread.AwaitTurn(() => moves.Exists(IsOwn));
                    var own = moves.FindAll(IsOwn);
                    Enter(world.After(own[RuntimeProvider.Current.RandomInteger(own.Count)])!);
                }

                // The last node also has the moves of the clock and of the ensemble.
                bool IsOwn(Move move) => Math.Min(move.Owner, nodes - 1) == node;
            });

            void Enter(TWorld next)
            {
                (world, state, Broken) = (next, next.Fingerprint(0), next.Broken);
                Specification.Assert(Broken is null, "{0}", Broken);
                States.Add(state);
                moves.Clear();
                world.Moves(moves);
            }
        }
    }
}
