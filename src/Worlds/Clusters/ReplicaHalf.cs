using System.Collections.Concurrent;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>A cluster's replicas, as the rest of its world reaches them. While <see cref="ClusterModel"/> listens, each
/// call is recorded with its answer.</summary>
/// <remarks>Pass static lambdas, because a call is recognised by its delegate and its argument.</remarks>
internal readonly record struct ReplicaHalf
{
    private readonly IsrWorld _world;
    [NotInFingerprint("it only listens")]
    private readonly Recorder? _recorder;

    public ReplicaHalf(IsrWorld world, Recorder? recorder = null) => (_world, _recorder) = (world, recorder);

    /// <summary>Nobody knows what the caller reads here, so this spoils a recording.</summary>
    public IsrWorld World
    {
        get
        {
            _recorder?.Calls = null;
            return _world;
        }
    }

    public TAnswer Ask<T, TAnswer>(T argument, Func<IsrWorld, T, TAnswer> question)
    {
        var answer = question(_world, argument);
        _recorder?.Add(_world, new Question<T, TAnswer>(argument, question, answer), _world);
        return answer;
    }

    public ReplicaHalf Do<T>(T argument, Func<IsrWorld, T, IsrWorld> change) => Try(argument, change)!.Value;

    public ReplicaHalf Do<T, TAnswer>(T argument, Func<IsrWorld, T, (IsrWorld, TAnswer)> request, out TAnswer answer)
    {
        (var next, answer) = request(_world, argument);
        _recorder?.Add(_world, new Request<T, TAnswer>(argument, request, answer), next);
        return new(next, _recorder);
    }

    public ReplicaHalf? Try<T>(T argument, Func<IsrWorld, T, IsrWorld?> change)
    {
        var next = change(_world, argument);
        _recorder?.Add(_world, new Change<T>(argument, change), next);
        return next is null ? null : new(next, _recorder);
    }

    /// <summary>Runs the replicas' checks at the end of a move that began with <paramref name="first"/>.</summary>
    public ReplicaHalf Finish(ReplicaHalf first)
    {
        var next = _world.FinishMoveIfChanged(first._world);
        _recorder?.Add(_world, new Finishing(), next);
        return new(next, _recorder);
    }

    internal sealed class Recorder(Dialogue empty, IsrWorld first)
    {
        private IsrWorld? _latest = first;

        /// <summary>The calls so far, or null if they don't tell all.</summary>
        public Dialogue? Calls { get; set; } = empty;

        public void Add(IsrWorld before, Call call, IsrWorld? after) =>
            (Calls, _latest) = (ReferenceEquals(before, _latest) ? Calls?.Then(call) : null, after);
    }

    /// <summary>A sequence of calls and answers. Equal sequences share one object.</summary>
    internal sealed class Dialogue(Dialogue? earlier = null, Call? last = null)
    {
        private readonly ConcurrentDictionary<Call, Dialogue> _longer = new(concurrencyLevel: 1, capacity: 1);

        public Dialogue Then(Call call) => _longer.GetOrAdd(call, static (call, earlier) => new(earlier, call), this);

        /// <summary>Makes the same calls on other replicas. Returns null if they give another answer.</summary>
        public IsrWorld? RepeatOn(IsrWorld first) =>
            earlier is null ? first : earlier.RepeatOn(first) is { } now ? last!.RepeatOn(now, first) : null;
    }

    internal abstract record Call
    {
        public abstract IsrWorld? RepeatOn(IsrWorld now, IsrWorld first);
    }

    private sealed record Question<T, TAnswer>(T Argument, Func<IsrWorld, T, TAnswer> Ask, TAnswer Answer) : Call
    {
        public override IsrWorld? RepeatOn(IsrWorld now, IsrWorld first) =>
            EqualityComparer<TAnswer>.Default.Equals(Ask(now, Argument), Answer) ? now : null;
    }

    private sealed record Change<T>(T Argument, Func<IsrWorld, T, IsrWorld?> Apply) : Call
    {
        public override IsrWorld? RepeatOn(IsrWorld now, IsrWorld first) => Apply(now, Argument);
    }

    private sealed record Request<T, TAnswer>(T Argument, Func<IsrWorld, T, (IsrWorld, TAnswer)> Send, TAnswer Answer)
        : Call
    {
        public override IsrWorld? RepeatOn(IsrWorld now, IsrWorld first) => Send(now, Argument) is var (next, answer)
            && EqualityComparer<TAnswer>.Default.Equals(answer, Answer) ? next : null;
    }

    private sealed record Finishing : Call
    {
        public override IsrWorld RepeatOn(IsrWorld now, IsrWorld first) => now.FinishMoveIfChanged(first);
    }
}
