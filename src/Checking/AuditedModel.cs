using System.Collections.Concurrent;
using Reference.Checking.Purity;

namespace Reference.Checking;

/// <summary>Wraps a user's model, and refuses it if it changes a state in place, isn't deterministic, or gives one
/// fingerprint to states that behave differently. Each of these makes a search skip states.</summary>
/// <remarks>Only the first is checked in every state. The others cost further calls of the model, so they are checked
/// at the start of a search and then in samples.</remarks>
internal sealed class AuditedModel<TState> : IModel<AuditedModel<TState>.Hashed>
{
    private const int Copied = 64, Compared = 4096, Repeated = 65_536, SampleDistance = 16;

    private readonly IModel<TState> _model;
    private readonly ConcurrentDictionary<ulong, TState> _firstWithHash = new();
    private long _expansions, _comparisons;

    public AuditedModel(IModel<TState> model)
    {
        _model = model;
        if (UserCode.IsReadable) new ShapeReader(new(), 0, isStrict: false).Read(model, "model");
    }

    internal readonly record struct Hashed(TState State, ulong Hash);

    public IReadOnlyList<string> Kinds => _model.Kinds;

    public IReadOnlyList<string> Goals => _model.Goals;

    public IReadOnlyList<string> Limits => _model.Limits;

    public IEnumerable<Hashed> Initial => _model.Initial.Select(state => Hash(state));

    /// <summary>Whether a model or its states have code of a user's. Ours have their own tests, and the simulations of
    /// a <c>Protocol</c> check more than this class can.</summary>
    public static bool IsNeededBy(Type type) => type.IsUsers()
        || (type.Namespace is not ("Reference.Checking.Messaging" or "Reference.Checking.Fairness")
            && type.GenericTypeArguments.Any(IsNeededBy));

    public ulong Fingerprint(in Hashed state) => state.Hash;

    public Broken? Judge(in Hashed state) => _model.Judge(state.State);

    public bool IsPassing(in Hashed state) => _model.IsPassing(state.State);

    public bool TryTake(in Hashed state, Move move, Successors<Hashed> by, out Hashed next)
    {
        var isTaken = _model.TryTake(state.State, move, RelayOf(by), out var after);
        next = isTaken ? Hash(after) : state;
        return isTaken;
    }

    public void Expand(in Hashed state, Successors<Hashed> to)
    {
        var (relay, count) = (RelayOf(to), Interlocked.Increment(ref _expansions));
        RequireUnchanged(state, null);
        var before = count <= Copied ? ShapeOf(state.State) : null;
        var steps = relay.Expand(state.State, to);
        RequireUnchanged(state, before);
        if (count > Repeated && count % SampleDistance != 0) return;

        if (!steps.Select(Summary).SequenceEqual(relay.Expand(state.State, null).Select(Summary)))
            throw new RefusalException($"the same state has different successors each time: {state.State}. "
                + "A model must be deterministic, and keep all that changes in its states.");
        if (count <= Compared) _firstWithHash.TryAdd(state.Hash, state.State);
        foreach (var step in steps)
            if (step.Broken is null && (count <= Compared || _firstWithHash.ContainsKey(step.Next.Hash)))
                CompareWithFirst(step.Next, relay);

        static (Move, ulong, string?) Summary(Taken step) => (step.Move, step.Next.Hash, step.Broken?.Invariant);
    }

    private void CompareWithFirst(Hashed state, Relay relay)
    {
        if (_firstWithHash.TryAdd(state.Hash, state.State)) return;
        var first = state with { State = _firstWithHash[state.Hash] };
        if (Interlocked.Increment(ref _comparisons) > Compared) return;

        RequireUnchanged(first, null);
        var isBroken = Judge(first) is not null;
        if (isBroken == Judge(state) is not null && (isBroken || Future(first).SetEquals(Future(state)))) return;
        throw new RefusalException("two states have the same fingerprint, but behave differently. Add "
            + $"state{PathBetween(ShapeOf(first.State), state.State)} to the fingerprint.");

        HashSet<(ulong, bool)> Future(Hashed from) =>
            [.. relay.Expand(from.State, null).Select(step => (step.Next.Hash, step.Broken is null))];
    }

    private void RequireUnchanged(in Hashed state, Shape? before)
    {
        if (_model.Fingerprint(state.State) == state.Hash) return;
        throw new RefusalException($"state{PathBetween(before, state.State)} was changed in place, although other runs "
            + "share it. Change a copy, or use an immutable type.");
    }

    private Hashed Hash(in TState state) => new(state, _model.Fingerprint(state));

    private Relay RelayOf(Successors<Hashed> explorer) => (Relay)(explorer.Scratch ??= new Relay(this));

    private static string PathBetween(Shape? before, TState state) =>
        before is not null && ShapeOf(state) is { } now ? before.PathTo(now) : "";

    /// <summary>A shape only gives a name to a fault, so it may be missing, as when another thread changes a cache that
    /// the state refers to.</summary>
    private static Shape? ShapeOf(TState state)
    {
        try
        {
            return new ShapeReader(null, 0, isStrict: false).Read(state, "state");
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e) || e is RefusalException)
        {
            return null;
        }
    }

    private readonly record struct Taken(Move Move, Hashed Next, Broken? Broken);

    /// <summary>Notes the successors of a state, and passes them on to the explorer, if there is one.</summary>
    private sealed class Relay(AuditedModel<TState> audit) : Successors<TState>
    {
        private Successors<Hashed>? _explorer;
        private List<Taken> _steps = [];

        public List<Taken> Expand(in TState state, Successors<Hashed>? explorer)
        {
            (_explorer, _steps) = (explorer, new(_steps.Count));
            audit._model.Expand(state, this);
            return _steps;
        }

        public override void Add(Move move, in TState next, Broken? broken = null, ulong reached = 0)
        {
            _steps.Add(new(move, audit.Hash(next), broken));
            _explorer?.Add(move, _steps[^1].Next, broken, reached);
        }

        public override void Pass(Move move, in TState next, ulong reached = 0)
        {
            _steps.Add(new(move, audit.Hash(next), null));
            _explorer?.Pass(move, _steps[^1].Next, reached);
        }

        public override void Limited(int limit) => _explorer?.Limited(limit);
    }
}
