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
using Reference.Worlds.Zoo;
using Controlled = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Simulation;

/// <summary>What Coyote's exhaustive search has reached in a <see cref="SmallWorld"/>.</summary>
/// <param name="Found">The schedule that breaks an invariant, which ends the search.</param>
internal sealed record Exhaustion(long Schedules, IReadOnlySet<ulong> States, Finding? Found);

/// <summary>A version of a scenario that is small enough for Coyote to try all schedules. It runs the servers' state
/// machines without I/O, with one Coyote operation per node.</summary>
/// <param name="Bugs">The ids of the known bugs that it finds.</param>
internal sealed record SmallWorld(WorldEntry World, params string[] Bugs)
{
    public static readonly ImmutableArray<SmallWorld> All =
    [
        new(Entries.Cluster("failover", rules => ClusterWorlds.Cluster(rules, brokers: 2, minInSync: 1, crashes: 0)),
            "D10", "E2", "E4"),
        new(Entries.Ensemble("epoch",
            EnsembleWorlds.Oracle(servers: 2, rounds: 2, crashes: 0, breaks: 0, proposals: 1)), "A10", "B2", "C3"),
        new(WorldEntry.Of("heartbeat", Areas.Groups, () => "a consumer group with clocks: 1 member, 2 generations", 2,
            v => new TimedGroup(GroupWorlds.TimedGroup(v.Rules, v.Invariants, members: 1, generations: 2) with
            {
                Narrates = v.Narrates,
            }),
            typeof(Coordinator), typeof(GroupConsumer)), "E5", "E6", "E11"),
    ];

    public static SmallWorld? Of(string scenario) => All.FirstOrDefault(form => form.World.Name == scenario);

    /// <param name="progress">Is told the number of states after each schedule.</param>
    public Exhaustion Exhaust(ZooBug? bug, Action<int>? progress = null) =>
        StageWith(bug, narrates: false).Accept(new UnderCoyote(World.Name, progress));

    /// <summary>Returns the states that our explorer reaches without reductions.</summary>
    public IReadOnlySet<ulong> Explore(ZooBug? bug) => StageWith(bug, narrates: false).Accept(new UnderExplorer());

    public Stage StageWith(ZooBug? bug, bool narrates) =>
        World.Unguarded(new(bug?.AddTo(Rules.Correct) ?? Rules.Correct, [], narrates, Reduced: false), bug?.Id);

    private sealed class UnderExplorer : IStageVisitor<IReadOnlySet<ulong>>
    {
        public IReadOnlySet<ulong> Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld>
        {
            ConcurrentBag<ulong> states = [];
            Explorer.Run(new WorldModel<TWorld>(make, 0, world =>
            {
                states.Add(world.Fingerprint(0));
                return null;
            }), new(long.MaxValue));
            return states.ToHashSet();
        }
    }

    private sealed class UnderCoyote(string name, Action<int>? progress) : IStageVisitor<Exhaustion>
    {
        private readonly HashSet<ulong> _states = [];
        private Finding? _found;
        private long _schedules;

        public Exhaustion Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld>
        {
            var start = new Guarded<TWorld>(make());
            try
            {
                var result = CoyoteTest.Explore(() => Run(start, nodes), null, new(int.MaxValue, Preemptions: null));
                if (!result.IsComplete) throw new InvalidOperationException($"{result}");
            }
            catch (InvalidOperationException) when (_found is not null)
            {
                // The model's own trace of the failure is more useful than Coyote's.
            }
            return new(_schedules, _states, _found);
        }

        private Task Run<TWorld>(TWorld start, int nodes) where TWorld : class, IWorld<TWorld>
        {
            _schedules++;
            progress?.Invoke(_states.Count);
            var (world, state, waiting) = (start, start.Fingerprint(0), 0);
            List<Move> moves = [], done = [];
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
                    done.Add(own[RuntimeProvider.Current.RandomInteger(own.Count)]);
                    Enter(world.After(done[^1])!);
                }

                // The last node also has the moves of the clock and of the ensemble.
                bool IsOwn(Move move) => Math.Min(move.Owner, nodes - 1) == node;
            });

            void Enter(TWorld next)
            {
                if (next.Broken is { } broken) _found = new(name, 0, [.. done], broken);
                Specification.Assert(next.Broken is null, "{0}", next.Broken);
                (world, state) = (next, next.Fingerprint(0));
                _states.Add(state);
                moves.Clear();
                world.Moves(moves);
            }
        }
    }
}
