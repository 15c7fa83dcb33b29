using System.Reflection;
using Microsoft.Coyote.SystematicTesting;

namespace Reference.Coyote.Runs;

/// <summary>Shows each step to its <see cref="Run"/>. Before Coyote asks its strategy, it lets <i>reducers</i> narrow
/// the choice. Their interface is internal, so only a proxy can implement it.</summary>
internal class Steering : DispatchProxy
{
    private readonly object[] _chosen = (object[])Array.CreateInstance(Internals.OperationType, 1);

    /// <param name="drawsValues">Whether the run also takes the place of the strategy's random numbers.</param>
    public static void Install(TestingEngine engine, bool drawsValues)
    {
        var reducers = Internals.ReducersOf(engine);
        reducers.Add(Create(reducers.GetType().GenericTypeArguments[0], typeof(Steering)));
        if (!drawsValues) return;

        var generator = Internals.GeneratorOfStrategy;
        generator.SetValue(Internals.StrategyOf(engine), Create(generator.PropertyType, typeof(Steering)));
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is [int count]) return Run.Current?.Execution?.Draw(count) ?? 0;
        if (args is [] && targetMethod?.Name == "get_Seed") return 0u;
        if (args is not [IEnumerable<object> enabled, { } current]) return null;
        if (Run.Current?.Step([.. enabled], current) is not { } next) return enabled;

        _chosen[0] = next;
        return _chosen;
    }
}
