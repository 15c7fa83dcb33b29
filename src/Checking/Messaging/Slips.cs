using System.Reflection;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Refuses mistakes that compile, and that take runs out of a search without a trace: a statement that drops
/// an effect, and a handler that counts nodes from 0.</summary>
/// <remarks>It reads the compiled code, because a running step can't tell them from a deliberate choice.</remarks>
internal sealed class Slips
{
    /// <summary>Whether the code takes the state out of a step, or replaces a step's effects. It may then mean to drop
    /// them.</summary>
    public bool TakesStepsApart { get; private set; }

    public void Review(MethodBase method, List<Instruction> code)
    {
        for (var at = 0; at < code.Count - 1; at++)
        {
            if (code[at].Member is not MethodBase { DeclaringType: { } owner } called) continue;
            TakesStepsApart |= IsStep(owner) && called.Name is "get_State" or "set_Effects" or "Deconstruct";
            if (code[at].Is("ld") || !IsDiscard(code[at + 1], code) || AdviceOnDropping(called) is not { } advice)
                continue;
            var name = called.IsConstructor ? $"new {owner.Name.Split('`')[0]}" : UserCode.ShortName(called);
            throw new RefusalException($"{UserCode.NameOf(method)} drops the result of {name}. {advice}");
        }
        if (IsHandler(method) && ExpectsNodeZero(code))
            throw new RefusalException($"{UserCode.NameOf(method)} compares {method.GetParameters()[0].Name} with 0, "
                + "but nodes count from 1. Only the list that a property gets counts from 0, so nodes[0] is node 1.");
    }

    /// <summary>A debug build keeps a variable that nobody reads.</summary>
    private static bool IsDiscard(Instruction next, List<Instruction> code) =>
        next.Is("pop") || (next.Is("stloc") && !code.Exists(other => other.Local == next.Local && other.Is("ldloc")));

    /// <summary>Returns null if the call may have a purpose besides its result.</summary>
    private static string? AdviceOnDropping(MethodBase called)
    {
        var owner = called.DeclaringType!;
        var (result, parameters) = ((called as MethodInfo)?.ReturnType ?? owner, called.GetParameters());
        if (parameters.Any(parameter => parameter.ParameterType.IsByRef)) return null;
        if (!called.IsConstructor && !called.IsStatic && result == owner
            && (IsStep(owner) || owner.Namespace == "System.Collections.Immutable"))
            return "That call changes nothing, but returns a new value, so use that value.";

        var onlyMakes = called.IsConstructor ? IsEffect(owner) || IsStep(owner)
            : owner == typeof(Enumerable) ? result.Name == "IEnumerable`1"
            : (IsProtocol(owner) || (called.IsStatic && owner.IsUsers()))
                && !parameters.Any(parameter => HasEffects(parameter.ParameterType));
        return onlyMakes && HasEffects(result)
            ? "An effect happens only if the step returns it, as in: return new(state, [effect]);"
            : null;
    }

    private static bool IsHandler(MethodBase method) =>
        method.IsVirtual && IsProtocol(method.DeclaringType!) && Enum.GetNames<Handler>().Contains(method.Name);

    /// <summary>In a handler that throws or asserts, the comparison may be a guard.</summary>
    private static bool ExpectsNodeZero(List<Instruction> code) =>
        !code.Exists(each => each.Is("throw") || each.Member?.Name == "Assert")
        && code.Zip(code.Skip(1), code.Skip(2)).Any(next => next.First.Is("ldarg.1") && (next.Second.Is("ldc.i4.0")
            ? next.Third.Is("ceq") || next.Third.Is("cgt.un")
            : next.Second.Is("brtrue") || next.Second.Is("brfalse")));

    private static bool IsProtocol(Type type) =>
        IsMadeFrom(type, typeof(Protocol<,>)) || (type.BaseType is { } parent && IsProtocol(parent));

    private static bool IsEffect(Type type) => IsMadeFrom(type, typeof(Protocol<,>.Send));

    private static bool IsStep(Type type) => IsMadeFrom(type, typeof(Step<,>)) && HasEffects(type);

    private static bool HasEffects(Type type) => IsEffect(type) || type.GenericTypeArguments.Any(HasEffects)
        || (type.GetElementType() is { } item && HasEffects(item));

    private static bool IsMadeFrom(Type type, Type definition) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == definition;
}
