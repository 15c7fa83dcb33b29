using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Reference.Checking;

/// <summary>Counts how often a state machine applies each rule of its protocol.</summary>
public sealed class RuleLog
{
    private readonly Dictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly List<string> _steps = [];

    /// <summary>Counts one use of the given protocol rules. <c>rules</c> contains their ids, separated by
    /// spaces.</summary>
    public void Record(string rules) => _counts[rules] = _counts.GetValueOrDefault(rules) + 1;

    /// <summary>Notes that a state machine has followed some rules of its protocol. <c>rules</c> contains the rule ids,
    /// separated by spaces. The method counts one use of each rule, and adds the ids to the list
    /// <see cref="Steps"/>.</summary>
    public void RecordStep(string rules)
    {
        Record(rules);
        if (!_steps.Contains(rules)) _steps.Add(rules);
    }

    /// <summary>The ids of the protocol rules that the state machine has applied, in order and without duplicates.
    /// Rules are implemented by methods, and this list covers only methods with the return type <c>Step</c> (a new
    /// state and its effects).</summary>
    public ImmutableArray<string> Steps => [.. _steps.SelectMany(s => s.Split(' ')).Distinct()];

    /// <summary>For each rule, the number of times that it was applied.</summary>
    public ImmutableSortedDictionary<string, long> Counts =>
        _counts.SelectMany(c => c.Key.Split(' ').Select(id => (id, c.Value))).GroupBy(c => c.id)
            .ToImmutableSortedDictionary(g => g.Key, g => g.Sum(c => c.Value), StringComparer.Ordinal);
}

/// <summary>Creates copies of state machines. Each copy behaves like the original, but also records which rules it
/// applies.</summary>
/// <remarks>The recorder is a subclass that is emitted at run time. The subclass overrides every virtual method that
/// cites a rule, and calls the base method.</remarks>
public static class RuleRecorder
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private static readonly ConditionalWeakTable<Type, Type> Recorders = [];

    /// <summary>Finds a state machine's overridable methods that implement protocol rules. Returns each method with the
    /// rule ids from its <c>Rule</c> attributes.</summary>
    public static IEnumerable<(MethodInfo Method, ImmutableArray<string> Rules)> RuleMethods(Type core) =>
        core.GetMethods(Members)
            .Where(m => m.IsVirtual && !m.IsFinal && !m.IsGenericMethodDefinition
                && (m.IsPublic || m.IsFamily || m.IsFamilyOrAssembly))
            .Select(m =>
            {
                var ids = m.GetCustomAttributes<RuleAttribute>(inherit: true).Select(r => r.Id);
                return (Method: m, Rules: ids.Distinct().ToImmutableArray());
            })
            .Where(m => !m.Rules.IsEmpty)
            .OrderBy(m => m.Method.Name, StringComparer.Ordinal);

    /// <summary>Returns a copy of a state machine. Whenever the copy applies a protocol rule, it adds the rule to
    /// <c>log</c>.</summary>
    public static TCore Wrap<TCore>(TCore core, RuleLog log) where TCore : class
    {
        Type recorder;
        lock (Recorders) recorder = Recorders.GetValue(core.GetType(), Emit);
        var copy = (TCore)Copy(core, recorder);
        recorder.GetField("Log")!.SetValue(copy, log);
        return copy;
    }

    /// <summary>Creates an instance of <c>type</c>, and copies the settings of the state machine <c>core</c> into
    /// it.</summary>
    private static object Copy(object core, Type type)
    {
        var copy = RuntimeHelpers.GetUninitializedObject(type);
        for (var at = core.GetType(); at is not null; at = at.BaseType)
            if (at.IsAssignableFrom(type))
                foreach (var field in at.GetFields(Members | BindingFlags.DeclaredOnly))
                    field.SetValue(copy, field.GetValue(core));
        return copy;
    }

    private static Type Emit(Type core)
    {
        var type = Emitted.Class(core, "Recorded" + core.Name);
        var log = type.DefineField("Log", typeof(RuleLog), FieldAttributes.Public);
        foreach (var (method, rules) in RuleMethods(core))
        {
            var il = Emitted.Override(type, method);
            il.Emit(OpCodes.Ldarg_0);
            il.Emit(OpCodes.Ldfld, log);
            il.Emit(OpCodes.Ldstr, string.Join(' ', rules));
            var logMethod = Emitted.IsStep(method.ReturnType) ? nameof(RuleLog.RecordStep) : nameof(RuleLog.Record);
            il.Emit(OpCodes.Call, typeof(RuleLog).GetMethod(logMethod)!);
            Emitted.CallBase(il, method);
            il.Emit(OpCodes.Ret);
        }
        return type.CreateType();
    }
}

/// <summary>Generates subclasses at run time, so that simulations can override individual protocol rules of a state
/// machine.</summary>
public static class Emitted
{
    private static readonly AssemblyBuilder Own =
        AssemblyBuilder.DefineDynamicAssembly(new("Reference.Checking.Emitted"), AssemblyBuilderAccess.Run);
    private static readonly ModuleBuilder Module = Own.DefineDynamicModule("Emitted");
    private static readonly HashSet<Assembly> Opened = [];
    private static ConstructorInfo? _opening;
    private static int _last;

    /// <summary>Returns whether a type is <c>Step</c>, the type of the results that state machines return.</summary>
    public static bool IsStep(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Step<,>);

    /// <summary>Creates a subclass of the given class, with the same constructors. The caller can then override methods
    /// in the subclass.</summary>
    public static TypeBuilder Class(Type parent, string name)
    {
        for (var at = parent; at is { IsVisible: false }; at = at.BaseType) Open(at.Assembly);
        var type = Module.DefineType($"{name}_{Interlocked.Increment(ref _last)}",
            TypeAttributes.Public | TypeAttributes.Class, parent);
        foreach (var constructor in parent.GetConstructors()) ForwardConstructor(type, constructor);
        return type;
    }

    /// <summary>Lets emitted classes use an assembly's internal types. <c>InternalsVisibleTo</c> wouldn't do, because
    /// the build of the web page removes it if it names an unknown assembly.</summary>
    internal static void Open(Assembly assembly)
    {
        lock (Opened)
            if (Opened.Add(assembly))
                Own.SetCustomAttribute(new(_opening ??= DefineOpening(), [assembly.GetName().Name]));
    }

    /// <summary>The runtime knows this attribute by its name, but doesn't define it.</summary>
    private static ConstructorInfo DefineOpening()
    {
        var type = Module.DefineType("System.Runtime.CompilerServices.IgnoresAccessChecksToAttribute",
            TypeAttributes.Public | TypeAttributes.Class, typeof(Attribute));
        type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, [typeof(string)])
            .GetILGenerator().Emit(OpCodes.Ret);
        return type.CreateType().GetConstructors()[0];
    }

    private static void ForwardConstructor(TypeBuilder type, ConstructorInfo constructor)
    {
        var parameters = constructor.GetParameters();
        var il = type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard,
            [.. parameters.Select(p => p.ParameterType)]).GetILGenerator();
        for (var argument = 0; argument <= parameters.Length; argument++) il.Emit(OpCodes.Ldarg, (short)argument);
        il.Emit(OpCodes.Call, constructor);
        il.Emit(OpCodes.Ret);
    }

    /// <summary>Overrides the given method in a new class. The caller then writes the body of the new method with the
    /// returned generator.</summary>
    public static ILGenerator Override(TypeBuilder type, MethodInfo method)
    {
        var attributes =
            (method.Attributes & ~(MethodAttributes.NewSlot | MethodAttributes.Abstract)) | MethodAttributes.ReuseSlot;
        var own = type.DefineMethod(method.Name, attributes, method.CallingConvention, method.ReturnType,
            [.. method.GetParameters().Select(p => p.ParameterType)]);
        type.DefineMethodOverride(own, method);
        return own.GetILGenerator();
    }

    /// <summary>Adds the instructions that call the overridden method of the base class with the same
    /// arguments.</summary>
    public static void CallBase(ILGenerator il, MethodInfo method)
    {
        for (var argument = 0; argument <= method.GetParameters().Length; argument++)
            il.Emit(OpCodes.Ldarg, (short)argument);
        il.Emit(OpCodes.Call, method);
    }
}
