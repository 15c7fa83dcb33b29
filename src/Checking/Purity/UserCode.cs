using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Reference.Checking.Purity;

/// <summary>Reads all of the user's compiled code that a check can reach. It refuses clocks and random numbers, which
/// may agree with themselves however often a step is repeated, and it finds the static fields in use.</summary>
/// <param name="review">Is shown each method that is read.</param>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Layout.Reason)]
internal sealed class UserCode(Action<MethodBase, List<Instruction>>? review = null)
{
    public const string Advice = "A step must be deterministic, so let a message or a timer make the choice.";

    private readonly HashSet<MemberInfo> _met = [];
    private readonly List<FieldInfo> _statics = [];

    /// <summary>False in a native program, which has neither this code nor a list of each type's fields.</summary>
    public static bool IsReadable { get; } = Instruction.Of(new Func<Type, bool>(Owners.IsUsers).Method).Count > 0;

    public IReadOnlyList<FieldInfo> Statics => _statics;

    /// <summary>Returns an exception with its stack, but without the checker's own frames.</summary>
    public static string Describe(Exception thrown) => string.Join('\n', $"{thrown}".ReplaceLineEndings("\n")
        .Split('\n').Where(line => !line.StartsWith("   at Reference.Checking.", StringComparison.Ordinal)));

    public void Meet(object value)
    {
        if (value is not Delegate calls) Meet(value.GetType());
        else foreach (var call in Delegate.EnumerateInvocationList(calls)) Meet(call.Method);
    }

    /// <summary>Reads the methods that a call can reach without naming them.</summary>
    public void Meet(Type type)
    {
        if (!_met.Add(type)) return;
        foreach (var argument in type.GenericTypeArguments) Meet(argument);
        if (!type.IsUsers()) return;
        foreach (var method in type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
            if (method.IsVirtual) Meet(method);
        if (type.BaseType is { } parent) Meet(parent);
    }

    private void Meet(MethodBase method)
    {
        if (method.DeclaringType?.IsUsers() != true || !_met.Add(method)) return;
        var code = Instruction.Of(method);
        review?.Invoke(method, code);
        foreach (var (_, member, _) in code)
        {
            if (member is not { DeclaringType: { } owner }) continue;
            if (member is FieldInfo field && IsStaticState(field) && _met.Add(field)) _statics.Add(field);
            if (member is not MethodBase called) continue;
            if (SourceOfChance(called) is { } source && !StartsIterator(method))
                throw new RefusalException($"{NameOf(method)} uses {source}. {Advice}");
            if (called.IsConstructor) Meet(owner);
            if (called.IsGenericMethod) Array.ForEach(called.GetGenericArguments(), Meet);
            Meet(called);
        }
    }

    /// <summary>The compiler keeps its caches in types whose names no user can write.</summary>
    private static bool IsStaticState(FieldInfo field) => field is { IsStatic: true, DeclaringType: { } owner }
        && owner.IsUsers() && !owner.Name.StartsWith('<') && !owner.ContainsGenericParameters && Layout.Counts(field);

    /// <summary>There the compiler asks for the thread's id, to decide whether it can reuse the iterator's object.
    /// </summary>
    private static bool StartsIterator(MethodBase method) => method.DeclaringType!.Name.StartsWith('<')
        && (method.IsConstructor || method.Name.EndsWith(".GetEnumerator", StringComparison.Ordinal));

    private static string? SourceOfChance(MethodBase call) => (call.DeclaringType!.FullName, call.Name) switch
    {
        ("System.Random", ".ctor") when call.GetParameters() is [] => "new Random()",
        ("System.Random", "get_Shared")
            or ("System.DateTime" or "System.DateTimeOffset", "get_Now" or "get_UtcNow" or "get_Today")
            or ("System.Environment", "get_TickCount" or "get_TickCount64" or "get_CurrentManagedThreadId")
            or ("System.TimeProvider", "GetUtcNow" or "GetLocalNow" or "GetTimestamp" or "GetElapsedTime")
            or ("System.Guid", "NewGuid" or "CreateVersion7")
            or ("System.IO.Path", "GetRandomFileName")
            or ("System.Diagnostics.Stopwatch" or "System.Security.Cryptography.RandomNumberGenerator", _) =>
            $"{call.DeclaringType.Name}.{call.Name.Replace("get_", "").TrimStart('.')}",
        _ => null,
    };

    /// <summary>For a lambda, this is the method in which it was written.</summary>
    public static string NameOf(MethodBase method)
    {
        var (owner, name) = (method.DeclaringType!, method.Name);
        while (owner is { Name: ['<', ..], DeclaringType: { } outer }) owner = outer;
        return name.StartsWith('<')
            ? $"a function in {owner.Name}.{name.TrimStart('<').Split('>')[0]}"
            : $"{owner.Name}.{name}";
    }

    /// <summary>For a local function, this is the name that its author gave it.</summary>
    public static string ShortName(MethodBase method) => method.Name.Split(">g__")[^1].Split('|')[0];
}
