using System.Collections;
using System.Reflection;
using Microsoft.Coyote.SystematicTesting;

namespace Reference.Coyote.Runs;

/// <summary>Shows each step to its <see cref="Run"/>. Before Coyote asks its strategy, it lets <i>reducers</i> narrow
/// the choice. Their interface is internal, so only a proxy can implement it.</summary>
internal class Steering : DispatchProxy
{
    public static void Install(TestingEngine engine)
    {
        var reducers = (IList)Internals.Member(Internals.Member(engine, "Scheduler")!, "Reducers")!;
        reducers.Add(Create(reducers.GetType().GenericTypeArguments[0], typeof(Steering)));
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is not [IEnumerable<object> enabled, { } current]) return null;
        if (Run.Current?.Step(enabled, current) is not { } next) return enabled;

        var only = Array.CreateInstance(Internals.OperationType, 1);
        only.SetValue(next, 0);
        return only;
    }
}
