using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Reference.Checking;

/// <summary>Creates the state machines of a simulation. One of them may implement a protocol rule wrongly on
/// purpose.</summary>
public sealed class Rules
{
    private readonly ImmutableDictionary<Type, CoreClass> _subclasses;

    private readonly RuleLog? _log;

    private Rules(ImmutableDictionary<Type, CoreClass> subclasses, RuleLog? log = null) =>
        (_subclasses, _log) = (subclasses, log);

    /// <summary>The correct protocol rules, without any injected bug.</summary>
    public static Rules Correct { get; } = new(ImmutableDictionary<Type, CoreClass>.Empty);

    /// <summary>Makes the simulation use the given subclass of a state machine. The subclass contains a deliberate bug.
    /// All other state machines stay as they are.</summary>
    public Rules With(CoreClass subclass) => new(_subclasses.SetItem(CoreOf(subclass.Type), subclass), _log);

    /// <summary>Returns the subclass that was registered to replace the state machine class <c>core</c>. Returns
    /// <c>core</c> itself if there is no replacement.</summary>
    public Type ClassOf(Type core) => _subclasses.GetValueOrDefault(core)?.Type ?? core;

    /// <summary>Returns a copy of this factory with logging turned on. Whenever a state machine from the new factory
    /// applies a protocol rule, the rule's id is recorded in <c>log</c>.</summary>
    public Rules WithLog(RuleLog log) => new(_subclasses, log);

    /// <summary>Creates a state machine of the type <c>TCore</c> with the given constructor arguments. If a subclass is
    /// configured to replace <c>TCore</c>, this method instantiates the subclass instead.</summary>
    public TCore New<[DynamicallyAccessedMembers(CoreClass.Constructors)] TCore>(params object[] arguments)
        where TCore : class
    {
        var core = (TCore)Activator.CreateInstance(
            _subclasses.GetValueOrDefault(typeof(TCore), typeof(TCore)).Type,
            BindingFlags.Public | BindingFlags.Instance | BindingFlags.CreateInstance,
            null, arguments, System.Globalization.CultureInfo.InvariantCulture)!;
        return RuntimeFeature.IsDynamicCodeSupported && _log is not null ? RuleRecorder.Wrap(core, _log) : core;
    }

    /// <summary>Returns the original state machine from which a subclass, such as a deliberate bug, derives.</summary>
    /// <remarks>The original is the class that derives directly from <c>object</c>. This may be
    /// <paramref name="subclass"/> itself.</remarks>
    public static Type CoreOf(Type subclass)
    {
        var core = subclass;
        while (core.BaseType is { } parent && parent != typeof(object)) core = parent;
        return core;
    }
}
