using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Worlds.Partitions;
using Dialogue = Reference.Worlds.Clusters.ReplicaHalf.Dialogue;

namespace Reference.Worlds.Clusters;

/// <summary>Explores a <see cref="ClusterWorld"/> as pairs of halves: its replicas, and all that controls them. Each
/// half occurs in many pairs, so most moves cost two look-ups.</summary>
/// <remarks>No state is skipped. The control half depends on the replicas only through their answers, so it ends a move
/// alike beside all replicas that answer alike.</remarks>
internal sealed class ClusterModel(ClusterWorld start, ulong seed) : IModel<ClusterModel.Pair>
{
    private readonly ConcurrentDictionary<ulong, Control> _controls = new();
    private readonly ConcurrentDictionary<ulong, Replicas> _replicas = new();
    private readonly Dialogue _silence = new();

    public IReadOnlyList<string> Kinds => ClusterWorld.Kinds;

    public IReadOnlyList<string> Goals => ClusterWorld.Goals;

    public IEnumerable<Pair> Initial => [new(Shared(start), Shared(start.Replicas))];

    public ulong Fingerprint(in Pair state) => ClusterWorld.Fingerprint(state.Control.Hash, state.Replicas.Hash, seed);

    public void Expand(in Pair state, Successors<Pair> to)
    {
        foreach (var move in state.Replicas.Moves) Take(state, move, to);
        foreach (var move in ControlMoves(state)) Take(state, move, to);
    }

    private Move[] ControlMoves(in Pair state)
    {
        var (control, replicas) = state;
        foreach (var (calls, offered) in control.Offers)
            if (Repeat(calls, replicas).Next is not null) return offered;

        var (recorder, found) = (new ReplicaHalf.Recorder(_silence, replicas.World), new List<Move>());
        control.World.Beside(new(replicas.World, recorder)).AddControlMoves(found);
        var moves = found.ToArray();
        if (recorder.Calls is { } asked) control.Offers = [.. control.Offers, (asked, moves)];
        return moves;
    }

    private void Take(in Pair state, Move move, Successors<Pair> to)
    {
        var (control, replicas) = state;
        foreach (ref readonly var known in control.Steps.AsSpan())
        {
            if (known.Move != move || Repeat(known.Calls, replicas) is not { Next: { } after } reply) continue;
            to.Add(move, new(known.Next, after), reached: known.Reached | reply.Reached);
            return;
        }
        Learn(state, move, to);
    }

    private void Learn(in Pair state, Move move, Successors<Pair> to)
    {
        var (control, replicas) = state;
        var recorder = new ReplicaHalf.Recorder(_silence, replicas.World);
        var world = control.World.Beside(new(replicas.World, recorder)).After(move)
            ?? throw new InvalidOperationException($"the world offered {move.Name(Kinds)}, and then refused it");
        var calls = recorder.Calls;
        var next = new Pair(Shared(world), Shared(world.Replicas));
        if (calls is not null && world.Broken is null)
            control.Steps = [.. control.Steps, (move, calls, next.Control, world.Reached & ~world.Replicas.Reached)];
        to.Add(move, next, world.Broken, world.Reached);
    }

    private Reply Repeat(Dialogue calls, Replicas replicas)
    {
        foreach (ref readonly var known in replicas.Replies.AsSpan())
            if (known.Calls == calls) return known;

        var reply = calls.RepeatOn(replicas.World) is { Breach: null } after
            ? new Reply(calls, Shared(after), after.Reached)
            : new Reply(calls, null, 0);
        replicas.Replies = [.. replicas.Replies, reply];
        return reply;
    }

    private Control Shared(ClusterWorld world) =>
        _controls.GetOrAdd(world.ControlHash(seed), static (hash, world) => new(world.Beside(default), hash), world);

    private Replicas Shared(IsrWorld world) =>
        _replicas.GetOrAdd(world.Fingerprint(seed), static (hash, world) => new(world.AsInitialState(), hash), world);

    internal readonly record struct Pair(Control Control, Replicas Replicas);

    /// <summary>What a dialogue makes of some replicas. There is no next half if they answer differently, or break an
    /// invariant.</summary>
    internal readonly record struct Reply(Dialogue Calls, Replicas? Next, ulong Reached);

    /// <summary>Threads replace the arrays of both halves without a lock, since a lost entry is learnt again.</summary>
    internal sealed class Control(ClusterWorld world, ulong hash)
    {
        public ClusterWorld World => world;
        public ulong Hash => hash;
        public (Dialogue Calls, Move[] Moves)[] Offers { get; set; } = [];
        public (Move Move, Dialogue Calls, Control Next, ulong Reached)[] Steps { get; set; } = [];
    }

    internal sealed class Replicas(IsrWorld world, ulong hash)
    {
        public IsrWorld World => world;
        public ulong Hash => hash;
        public Move[] Moves => field ??= ListMoves();
        public Reply[] Replies { get; set; } = [];

        private Move[] ListMoves()
        {
            var moves = new List<Move>();
            world.Moves(moves);
            return [.. moves];
        }
    }
}
