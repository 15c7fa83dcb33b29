using System.Numerics;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>The only way from a simulation to the user's code. It remembers the outcome of each step, and refuses code
/// that changes anything in place, or whose outcome depends on more than the values of its arguments.</summary>
/// <remarks>A search visits equal states once, and shares a node's state among many of them. With such code it would
/// skip runs, and still report a fixpoint.</remarks>
internal sealed class Handlers<TState, TMessage> : IHandlers where TState : notnull where TMessage : notnull
{
    private const int MostForRandomRuns = 200_000, MostProperties = 64;
    private const string ByTwin = "for equal values, so it depends on the order within a set or dictionary, or it "
        + "compares by reference. Sort the items, use records, and compare collections by SequenceEqual or SetEquals.";

    private readonly Protocol<TState, TMessage> _protocol;
    private readonly Func<IReadOnlyList<TState>, bool>[] _sometimes, _meets, _begins;
    private readonly SequentialObject<TMessage>? _object;
    private readonly ulong _seed, _surroundings;
    private readonly Slips _slips = new();
    private readonly UserCode _code;
    private readonly Dictionary<ulong, Known> _known = [];
    private readonly Dictionary<Call, Outcome> _outcomes = [];
    private readonly HashSet<ulong> _judged = [];
    private readonly Queue<Action> _due = [];
    private readonly Lock _lock = new();

    private sealed record Goal(ProgressKind Kind, Broken Property, Func<IReadOnlyList<TState>, bool> Begins,
        Func<IReadOnlyList<TState>, bool> Meets);

    public Handlers(Protocol<TState, TMessage> protocol, ulong seed = 0)
    {
        if (!UserCode.IsReadable)
            throw new RefusalException("a native program can't read its own states. Run it with dotnet.");
        (_protocol, _seed, _code) = (protocol, seed, new(_slips.Review));
        var (sometimes, progress) = (protocol.Sometimes, ProgressOf(protocol));
        Sometimes = Named(nameof(Sometimes), [.. sometimes.Select(goal => new Broken("SOMETIMES", goal.Name, ""))]);
        Progress = [.. progress.Select(goal => goal.Kind).Zip(
            Named(Words.List(Enum.GetNames<ProgressKind>()), [.. progress.Select(goal => goal.Property)]))];
        _sometimes = [.. sometimes.Select(goal => (Func<IReadOnlyList<TState>, bool>)goal.Reached)];
        (_begins, _meets) = ([.. progress.Select(goal => goal.Begins)], [.. progress.Select(goal => goal.Meets)]);
        (_object, Names) = (protocol.Linearizable, NamesOf(protocol));
        FirstValue = _object is null ? null : Intern(_object.First, "value");
        _surroundings = HashOf(ReadSurroundings());
    }

    public Protocol<TState, TMessage> Protocol => _protocol;

    public int Nodes => _protocol.Nodes;

    public bool LosesMessages => _protocol.LosesMessages;

    public bool RepeatsMessages => _protocol.RepeatsMessages;

    public IReadOnlyList<int> SymmetricNodes => _protocol.SymmetricNodes;

    public IReadOnlyList<int> IdleNodes => _protocol.IdleNodes;

    public IEnumerable<Broken> Always => _protocol.Invariants.Select(each => new Broken(each.Rule, each.Claim, ""));

    public IReadOnlyList<Broken> Sometimes { get; }

    public IReadOnlyList<(ProgressKind Kind, Broken Property)> Progress { get; }

    public Known? FirstValue { get; }

    public IReadOnlyList<string>? Names { get; }

    public IEnumerable<(Call Call, Outcome Outcome)> Steps => _outcomes.Select(step => (step.Key, step.Value));

    /// <summary>Whether each step is taken anew and unchecked. That is sound for one run that is never repeated.
    /// </summary>
    public bool IsForOneRun { get; init; }

    /// <summary>Returns a function that gives each random run the outcomes of the earlier ones, unless they have become
    /// too many or the protocol has changed.</summary>
    public static Func<Handlers<TState, TMessage>> SharedAmongRuns(Protocol<TState, TMessage> protocol)
    {
        Handlers<TState, TMessage>? shared = null;
        return () => shared is { } old && old.IsReusable() ? old : shared = new(protocol);
    }

    public Outcome Take(Handler handler, int node, Known? state = null, int from = 0, Known? message = null)
    {
        var call = new Call(handler, node, state, from, message);
        if (IsForOneRun) return OutcomeOf(Invoke(call, state?.Value, message?.Value));
        lock (_lock)
        {
            if (!_outcomes.TryGetValue(call, out var outcome)) outcome = Learn(call);
            if (BitOperations.IsPow2(++outcome.Uses)) Confirm(call, state?.Value, message?.Value,
                $"for the same arguments. {UserCode.Advice}");
            DoWhatIsDue();
            return outcome;
        }
    }

    public Judgement Judge(Known[] nodes)
    {
        var states = Array.ConvertAll(nodes, node => (TState)node.Value);
        if (!Array.Exists(nodes, node => node.IsMutable || node.HasIdentity)) return Evaluate(states);
        lock (_lock) return _judged.Add(Known.HashOf(nodes)) ? JudgeFirst(nodes, states) : Evaluate(states);
    }

    public Known Rename(Known value, bool isState, Func<int, int> rename)
    {
        var (method, name) = isState ? ("RenameState", "state") : ("RenameMessage", "message");
        try
        {
            var renamed = Unchanged<object>(method, value.IsMutable ? [(name, value.Value)] : [], () => isState
                ? _protocol.RenameState((TState)value.Value, rename)
                : _protocol.RenameMessage((TMessage)value.Value, rename));
            lock (_lock) return Intern(renamed, name);
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            throw new RefusalException($"for {value}, {method} throws {UserCode.Describe(e)}");
        }
    }

    private static List<string>? NamesOf(Protocol<TState, TMessage> protocol)
    {
        var nodes = Enumerable.Range(1, Math.Max(0, protocol.Nodes)).ToList();
        var names = nodes.ConvertAll(node => $"{protocol.NodeName(node)}".ReplaceLineEndings(" ").Trim());
        names = [.. names.Zip(nodes, (name, node) =>
            name is "" ? $"node {node}" : names.Count(name.Equals) > 1 ? $"{name} {node}" : name)];
        return names.SequenceEqual(nodes.Select(node => $"node {node}")) ? null : names;
    }

    private static Goal[] ProgressOf(Protocol<TState, TMessage> protocol) =>
    [
        .. protocol.Eventually.Select(goal =>
            new Goal(ProgressKind.Eventually, new(goal.Rule, goal.Claim, ""), _ => false, goal.Holds)),
        .. protocol.LeadsTo.Select(goal =>
            new Goal(ProgressKind.LeadsTo, new(goal.Rule, goal.Claim, ""), goal.Begins, goal.Ends)),
        .. protocol.EventuallyAlways.Select(goal =>
            new Goal(ProgressKind.EventuallyAlways, new(goal.Rule, goal.Claim, ""), _ => true, goal.Holds)),
    ];

    private static Broken[] Named(string list, Broken[] properties) =>
        properties.Length <= MostProperties && properties.Distinct().Count() == properties.Length ? properties
        : throw new RefusalException($"list at most {MostProperties} properties in {list}, each with its own name.");

    private Outcome Learn(Call call)
    {
        var (step, made) = MadeEffects.During(() => Run(call, call.State?.Value, call.Message?.Value));
        var outcome = OutcomeOf(step);

        // By default, AfterCrash takes only the state from Start.
        if (call.Handler != Handler.AfterCrash && made.Except(step.Effects, ReferenceEqualityComparer.Instance).Any()
            && _slips.DroppedEffect() is { } dropped) throw new RefusalException(dropped);
        if (_slips.CountsFromZero(call.Handler) is { } slip && SinglesOutZero(call)) throw new RefusalException(slip);

        _outcomes[call] = outcome;
        call.State?.ForEachTwin(twin => Confirm(call, twin, call.Message?.Value, ByTwin), _due);
        call.Message?.ForEachTwin(twin => Confirm(call, call.State?.Value, twin, ByTwin), _due);
        return outcome;
    }

    /// <summary>Whether a node 0 would take this step otherwise than another node that doesn't exist.</summary>
    private bool SinglesOutZero(Call call)
    {
        return At(0) is { } zero && !(At(-1) is { } other && other.State == zero.State && other.HasEffectsOf(zero));

        Outcome? At(int node)
        {
            try
            {
                return OutcomeOf(Run(call with { Node = node }, call.State?.Value, call.Message?.Value));
            }
            catch (Exception e) when (Thrown.IsCoreFailure(e))
            {
                return null;
            }
        }
    }

    private void Confirm(Call call, object? state, object? message, string reason)
    {
        var (first, difference) = (_outcomes[call], (string?)null);
        try
        {
            var again = OutcomeOf(Run(call, state, message));
            if (again.State != first.State)
                difference = $"state{Read(first.State.Value, "").PathTo(Read(again.State.Value, ""))}";
            else if (!again.HasEffectsOf(first)) difference = "set of messages or timers";
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            difference = $"result ({e.GetType().Name})";
        }
        if (difference is not null)
            throw new RefusalException($"{NameOf(call)} returns a different {difference} {reason}");
    }

    private Step<object, Protocol<TState, TMessage>.Send> Run(Call call, object? state, object? message)
    {
        List<(string, object?)> arguments = [];
        if (call.State is { IsMutable: true }) arguments.Add(("state", state));
        if (call.Message is { IsMutable: true }) arguments.Add(("message", message));
        var before = ReadSurroundings();
        var step = Unchanged(NameOf(call), arguments, () => Invoke(call, state, message));
        foreach (var ((name, old), (_, now)) in before.Zip(ReadSurroundings()))
            if (old.Hash != now.Hash)
                throw new RefusalException($"{NameOf(call)} changes {name}{old.PathTo(now)}, which all runs share. "
                    + "Move it into the node's state, or mark it [NotInFingerprint] if no result depends on it.");
        return step;
    }

    private Outcome OutcomeOf(Step<object, Protocol<TState, TMessage>.Send> step)
    {
        var outcome = new Outcome(Intern(step.State, "state"),
            [.. step.Effects.Select(e => new Effect(e.Kind, e.To, Intern(e.Message, "message"), e.Duration))]);
        return _object is not null || !Array.Exists(outcome.Effects, effect => effect.IsOperation) ? outcome
            : throw new RefusalException("a node begins or ends an operation, but nothing says which results are "
                + "right. Override Linearizable.");
    }

    private Step<object, Protocol<TState, TMessage>.Send> Invoke(Call call, object? state, object? message)
    {
        if (call.Handler == Handler.Linearizable)
        {
            var (value, result) = _object!.Apply(state!, (TMessage)message!);
            return new(value, [new(0, result)]);
        }
        var step = InvokeNode(call, state, message);
        return new(step.State, step.Effects);
    }

    private Step<TState, Protocol<TState, TMessage>.Send> InvokeNode(Call call, object? state, object? message) =>
        (call.Handler, _protocol as TimedProtocol<TState, TMessage>) switch
        {
            (Handler.Start, _) => _protocol.Start(call.Node),
            (Handler.Receive, _) => _protocol.Receive(call.Node, (TState)state!, call.From, (TMessage)message!),
            (Handler.AfterCrash, var timed) => new(timed!.AfterCrash(call.Node, (TState)state!), []),
            (_, var timed) => timed!.Restart(call.Node, (TState)state!),
        };

    private Judgement JudgeFirst(Known[] nodes, TState[] states)
    {
        var judgement = Watched(states);
        foreach (var (index, node) in nodes.Index())
            node.ForEachTwin(twin =>
            {
                TState[] others = [.. states[..index], (TState)twin, .. states[(index + 1)..]];
                if (Watched(others) is var other && other != judgement)
                    throw new RefusalException($"{judgement.DifferenceTo(other, this)} varies {ByTwin}");
            }, _due);
        DoWhatIsDue();
        return judgement;

        Judgement Watched(TState[] all) => Unchanged("an invariant",
            [.. all.Index().Where(at => nodes[at.Index].IsMutable).Select(at => ($"nodes[{at.Index}]", at.Item))],
            () => Evaluate(all));
    }

    private Judgement Evaluate(TState[] states)
    {
        foreach (var invariant in _protocol.Invariants)
            if (!invariant.Holds(states)) return new(new(invariant.Rule, invariant.Claim, ""), 0, 0, 0);
        return new(null, Bits(_sometimes), Bits(_meets), Bits(_begins));

        ulong Bits(Func<IReadOnlyList<TState>, bool>[] conditions)
        {
            var bits = 0ul;
            for (var at = 0; at < conditions.Length; at++) bits |= conditions[at](states) ? 1ul << at : 0;
            return bits;
        }
    }

    private T Unchanged<T>(string caller, List<(string Name, object? Value)> arguments, Func<T> run)
    {
        var before = arguments.ConvertAll(argument => Read(argument.Value, argument.Name));
        var result = run();
        foreach (var ((name, value), old) in arguments.Zip(before))
            if (Read(value, name) is var now && now.Hash != old.Hash)
                throw new RefusalException($"{caller} changes {name}{old.PathTo(now)} in place, although other runs "
                    + "share it. Change a copy, or use an immutable type such as ImmutableHashSet.");
        return result;
    }

    private Known Intern(object value, string name)
    {
        var shape = Read(value, name);
        if (!_known.TryGetValue(shape.Hash, out var known)) return _known[shape.Hash] = new(value, shape);
        known.Meet(value, shape, _due);
        return known;
    }

    private Shape Read(object? value, string name) => new ShapeReader(_code, _seed, isStrict: true).Read(value, name);

    /// <summary>Reads the protocol's fields, and the static fields that its code uses.</summary>
    private List<(string Name, Shape Shape)> ReadSurroundings()
    {
        var reader = new ShapeReader(_code, _seed, isStrict: false);
        List<(string, Shape)> all = [("this", reader.Read(_protocol, "this"))];

        // Reading a field can lead to more code, and so to more fields.
        for (var at = 0; at < _code.Statics.Count; at++)
        {
            var name = $"{_code.Statics[at].DeclaringType!.Name}.{Layout.NameOf(_code.Statics[at])}";
            all.Add((name, reader.Read(_code.Statics[at].GetValue(null), name)));
        }
        return all;
    }

    private bool IsReusable()
    {
        lock (_lock)
            return _outcomes.Count + _judged.Count < MostForRandomRuns && HashOf(ReadSurroundings()) == _surroundings;
    }

    private void DoWhatIsDue()
    {
        while (_due.TryDequeue(out var work)) work();
    }

    private string NameOf(Call call) => $"{_protocol.GetType().Name.Split('`')[0]}.{call.Handler}";

    private static ulong HashOf(List<(string Name, Shape Shape)> all) =>
        all.Aggregate(0ul, (hash, each) => hash * 31 + each.Shape.Hash);
}
