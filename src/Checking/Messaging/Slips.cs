using System.Reflection;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Finds mistakes that compile but silently shrink the state space: a discarded effect, and a handler that
/// assumes zero-based node ids.</summary>
/// <remarks>It inspects IL, because at run time these look deliberate. But the code may be disabled, so where possible
/// the protocol is rejected only once a step confirms the mistake.</remarks>
internal sealed class Slips
{
    private const string ReturnIt =
        "An effect happens only if the step returns it, as in: return new(state, [effect]);";

    private readonly Dictionary<Handler, string> _countsFromZero = [];
    private readonly Queue<(MethodBase Method, List<Instruction> Code)> _unfollowed = [];
    private readonly EffectFlow _flow = new();
    private string? _dropped;

    public void Review(MethodBase method, List<Instruction> code)
    {
        _unfollowed.Enqueue((method, code));
        for (var at = 0; at < code.Count - 1; at++)
        {
            if (code[at].Member is not MethodBase called || code[at].Is("ld")) continue;
            var result = code[at].TypeIn(method)!;
            if (!IsDiscard(code[at + 1], code) || AdviceOnDropping(called, result) is not { } advice) continue;

            // A query makes its effects only when it is enumerated, so no step would show that it has dropped them.
            if (!result.HasEffects() || (IsQuery(called) && !TakesEffects(called)))
                throw new RefusalException(Drops(method, called, advice));
            _dropped ??= Drops(method, called, advice);
        }
        if (HandlerOf(method) is { } handler && ExpectsNodeZero(method, code))
            _countsFromZero.TryAdd(handler, $"{UserCode.NameOf(method)} compares {method.GetParameters()[0].Name} "
                + "with 0, but nodes count from 1. Only the list that a property gets counts from 0, so nodes[0] is "
                + "node 1.");
    }

    /// <summary>Names code that makes an effect and has no way to return it, or returns null.</summary>
    public string? DroppedEffect()
    {
        if (_dropped is not null || _unfollowed.Count == 0) return _dropped;
        while (_unfollowed.TryDequeue(out var next)) _flow.Read(next.Method, next.Code);
        return _dropped = _flow.DeadEnds().Where(end => Makes(end.Called) || end.Called.IsConstructor)
            .OrderBy(end => !Makes(end.Called)).Select(end => Drops(end.Method, end.Called, ReturnIt)).FirstOrDefault();
    }

    /// <summary>Says where a handler compares its node with 0, or returns null.</summary>
    public string? CountsFromZero(Handler handler) => _countsFromZero.GetValueOrDefault(handler);

    private static string Drops(MethodBase method, MethodBase called, string advice) =>
        $"{UserCode.NameOf(method)} drops the result of "
        + $"{(called.IsConstructor ? $"new {called.DeclaringType!.Name.Split('`')[0]}" : UserCode.ShortName(called))}. "
        + advice;

    /// <summary>A debug build keeps a variable that nobody reads.</summary>
    private static bool IsDiscard(Instruction next, List<Instruction> code) =>
        next.Is("pop") || (next.Is("stloc") && !code.Exists(other => other.Local == next.Local && other.Is("ldloc")));

    /// <summary>Returns null if the call may have a purpose besides its result.</summary>
    private static string? AdviceOnDropping(MethodBase called, Type result)
    {
        if (called.GetParameters().Any(parameter => parameter.ParameterType.IsByRef)) return null;
        if (!called.IsConstructor && !called.IsStatic && result == called.DeclaringType
            && (result.IsStep() || result.Namespace == "System.Collections.Immutable"))
            return "That call changes nothing, but returns a new value, so use that value.";
        return result.HasEffects() && Makes(called) ? ReturnIt : null;
    }

    /// <summary>For a call that returns effects: whether it does nothing but make them.</summary>
    private static bool Makes(MethodBase called) => called.DeclaringType is { } owner && (
        called.IsConstructor ? owner.IsEffect() || owner.IsStep()
        : owner == typeof(Enumerable) ? called.Name is "ToList" or "ToArray" || IsQuery(called)
        : (owner.IsProtocol() || (called.IsStatic && owner.IsUsers() && !owner.Name.StartsWith('<')))
            && !TakesEffects(called));

    private static bool IsQuery(MethodBase called) => (called as MethodInfo)?.ReturnType.Name == "IEnumerable`1";

    private static bool TakesEffects(MethodBase called) =>
        called.GetParameters().Any(parameter => parameter.ParameterType.HasEffects());

    private static Handler? HandlerOf(MethodBase method) =>
        (method as MethodInfo)?.GetBaseDefinition().DeclaringType is { } first && first.IsProtocol() && !first.IsUsers()
        && Enum.TryParse<Handler>(method.Name, out var handler) ? handler : null;

    /// <summary>The comparison may be intentional if the handler asserts, or reassigns the parameter.</summary>
    private static bool ExpectsNodeZero(MethodBase method, List<Instruction> code)
    {
        var name = method.GetParameters()[0].Name;
        return !code.Exists(each => each.Member?.Name == "Assert" || (each.Is("starg") && each.Argument == 1))
            && Enumerable.Range(0, Math.Max(0, code.Count - 2)).Any(at => IsNode(at) && TestsForZero(at + 1));

        bool TestsForZero(int at) => code[at].Is("ldc.i4.0") ? code[at + 1].Is("ceq") || code[at + 1].Is("cgt.un")
            : code[at].Is("brtrue") || code[at].Is("brfalse") || code[at].Is("switch");

        // The compiler copies the parameter for a switch, and for a lambda that uses it.
        bool IsNode(int at) => code[at] switch
        {
            { Argument: 1 } load => load.Is("ldarg"),
            { Local: >= 0 } load => load.Is("ldloc") && IsCopy(at, each => each.Local == load.Local),
            { IsCaptured: true } load => load.Is("ldfld") && load.Member!.Name == name
                && IsCopy(at, each => each.Member == load.Member),
            _ => false,
        };

        bool IsCopy(int load, Func<Instruction, bool> isVariable) =>
            code.Index().Where(each => each.Item.Is("st") && isVariable(each.Item)).ToList() is [var store]
            && store.Index > 0 && store.Index < load && IsNode(store.Index - 1);
    }
}
