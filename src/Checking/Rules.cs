using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Reference.Checking;

/// <summary>Creates the state machines of a simulation. In one of these state machines, a rule may be wrong on
/// purpose.</summary>
public sealed class Rules
{
    private readonly ImmutableDictionary<Type, CoreClass> _players;

    private readonly RuleLog? _log;

    private Rules(ImmutableDictionary<Type, CoreClass> players, RuleLog? log = null) =>
        (_players, _log) = (players, log);

    /// <summary>The correct protocol rules, without any injected bug.</summary>
    public static Rules True { get; } = new(ImmutableDictionary<Type, CoreClass>.Empty);

    /// <summary>Makes the simulation use the given subclass of a state machine. The subclass contains a deliberate bug.
    /// All other state machines stay as they are.</summary>
    public Rules With(CoreClass player) => new(_players.SetItem(CoreOf(player.Type), player), _log);

    /// <summary>Returns the class to instantiate for the given state machine. This is the state machine's own class,
    /// unless a subclass was registered to replace it.</summary>
    public Type ClassOf(Type core) => _players.GetValueOrDefault(core)?.Type ?? core;

    /// <summary>Returns a copy of these rules with logging turned on. Each state machine records in <c>log</c> which
    /// protocol rules it applies.</summary>
    public Rules NotedIn(RuleLog log) => new(_players, log);

    /// <summary>Creates a state machine of the type <c>TCore</c> with the given constructor arguments. If a subclass is
    /// configured to replace <c>TCore</c>, this method instantiates the subclass instead.</summary>
    public TCore New<[DynamicallyAccessedMembers(CoreClass.Constructors)] TCore>(params object[] arguments)
        where TCore : class
    {
        var core =
            (TCore)Activator.CreateInstance(_players.GetValueOrDefault(typeof(TCore), typeof(TCore)).Type,
                BindingFlags.Public | BindingFlags.Instance | BindingFlags.CreateInstance, null, arguments,
                System.Globalization.CultureInfo.InvariantCulture)!;
        return RuntimeFeature.IsDynamicCodeSupported && _log is not null ? RuleRecorder.Over(core, _log) : core;
    }

    /// <summary>Returns the base class of a modified state machine, such as a subclass with a deliberate bug.</summary>
    /// <remarks>Returns <paramref name="player"/> itself if it is the original. A state machine has no other base
    /// class.</remarks>
    public static Type CoreOf(Type player)
    {
        var core = player;
        while (core.BaseType is { } parent && parent != typeof(object)) core = parent;
        return core;
    }
}
