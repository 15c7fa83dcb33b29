using System.Collections;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Rewriting;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Suites;

/// <summary>Finds the background work that a test has started for a shared object, and that has ended with its run.
/// Such work is unfinished after the test's first run, and no later run starts it again.</summary>
internal sealed class LostWorkers(string test)
{
    /// <summary>The classes that have lost a worker in this process, and the tests that had started it.</summary>
    private static readonly Dictionary<Type, string> Known = [];

    private HashSet<MemberInfo>? _suspects;
    private bool _hasRepeated;

    public static bool Exist => Known.Count > 0;

    public bool NeedSecondRun => _suspects is { Count: > 0 } && !_hasRepeated;

    /// <summary>Describes the loss if the caller is inside a class that has lost a worker.</summary>
    public static string? OfCaller() => new StackTrace().GetFrames().Select(frame => ClassOf(frame.GetMethod()))
        .OfType<Type>().FirstOrDefault(Known.ContainsKey) is { } owner
        ? $"It uses {owner}, whose background work has ended with a run of {Known[owner]}. Start that work in a "
            + "fixture or a static constructor, or exclude that test."
        : null;

    /// <summary>Call this at the end of each run, before its threads unwind.</summary>
    public void Note(Run run)
    {
        _hasRepeated = _suspects is not null;
        if (_suspects is null) _suspects = [.. WorkOf(run).Where(it => !it.HasEnded).Select(it => it.Code)];
        else if (_suspects.Count > 0) _suspects.ExceptWith(WorkOf(run).Select(it => it.Code));
    }

    public void Publish()
    {
        foreach (var code in _hasRepeated ? _suspects! : []) Known.TryAdd(ClassOf(code)!, test);
    }

    private static IEnumerable<(MemberInfo Code, bool HasEnded)> WorkOf(Run run) =>
        from work in ((IDictionary)Member(run.Runtime, "ControlledTasks")!).Keys.Cast<Task>()
            .Select(task => (Code: CodeOf(task), task.IsCompleted))
            .Concat(run.Threads.Select(thread => (Code: (MemberInfo?)thread.Body.Method, HasEnded(thread.Operation))))
        where ClassOf(work.Code) is { } type && RewritingEngine.IsAssemblyRewritten(type.Assembly)
        select (work.Code, work.Item2);

    private static MemberInfo? CodeOf(Task task) => ActionOf(task) is { Target: not Task } action ? action.Method
        : task.GetType().GetField("StateMachine")?.FieldType;

    /// <summary>Skips the classes that the compiler makes for lambdas and async methods.</summary>
    private static Type? ClassOf(MemberInfo? code) => code?.DeclaringType switch
    {
        { Name: ['<', ..] } made => ClassOf(made),
        { IsGenericType: true } generic => generic.GetGenericTypeDefinition(),
        var type => type,
    };

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_action")]
    private static extern ref Delegate? ActionOf(Task task);
}
