using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Rewriting;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Suites;

/// <summary>Finds the background work that a test has started for a shared object, and that has ended with its run.
/// Such work is unfinished after the test's first run, no later run starts it again, and its object lives on.</summary>
internal sealed class LostWorkers(string test)
{
    private static readonly List<Work> Known = [];

    private List<Work>? _suspects;
    private bool _hasRepeated;

    private sealed record Work(MemberInfo Code, WeakReference Owner, string Test);

    public bool NeedSecondRun => _suspects is [_, ..] && !_hasRepeated;

    public static bool Exist()
    {
        if (Known is []) return false;
        GC.Collect();
        Known.RemoveAll(work => !work.Owner.IsAlive);
        return Known is not [];
    }

    /// <summary>Describes the loss if the caller is inside a class that has lost a worker.</summary>
    public static string? OfCaller() => (
        from frame in new StackTrace().GetFrames()
        join work in Known on ClassOf(frame.GetMethod()) equals ClassOf(work.Code)
        select $"It uses {ClassOf(work.Code)}, whose background work has ended with a run of {work.Test}. Start that "
            + "work in a fixture or a static constructor, or exclude that test.").FirstOrDefault();

    /// <summary>Call this at the end of each run, before its threads unwind.</summary>
    public void Note(Run run)
    {
        _hasRepeated = _suspects is not null;
        if (_suspects is []) return;
        var bodies = BodiesOf(run).ToLookup(it => CodeOf(it.Body));

        // A class whose tasks still let the test pass has lost nothing.
        _suspects?.RemoveAll(work =>
            bodies.Any(code => run.HasFailed ? code.Key == work.Code : ClassOf(code.Key) == ClassOf(work.Code)));
        _suspects ??=
        [
            .. from code in bodies
               where ClassOf(code.Key) is { } type && RewritingEngine.IsAssemblyRewritten(type.Assembly)
               from work in code
               where !work.HasEnded
               select new Work(code.Key, new(OwnerOf(work.Body)), test),
        ];
    }

    public void Publish()
    {
        if (_hasRepeated) Known.AddRange([.. _suspects!.Except(Known)]);
    }

    /// <summary>A body is a delegate or the task of an async method.</summary>
    private static IEnumerable<(object Body, bool HasEnded)> BodiesOf(Run run) =>
        TasksOf(run.Runtime).Keys.Cast<Task>()
            .Select(task => (ActionOf(task) is { Target: not Task } action ? action : (object)task, task.IsCompleted))
            .Concat(run.Threads.Select(thread => ((object)thread.Body, HasEnded(thread.Operation))));

    private static MemberInfo? CodeOf(object body) =>
        body is Delegate action ? action.Method : MachineFieldOf(body)?.FieldType;

    /// <summary>Finds <c>this</c>, or else the closure. Code that works on neither, and has no parameters, can only
    /// use static fields, so its owner is something that never dies.</summary>
    private static object? OwnerOf(object? body) => body switch
    {
        null => null,
        Delegate action => OwnerOf(action.Target) ?? action.Method.DeclaringType,
        Task => OwnerOf(MachineFieldOf(body)?.GetValue(body)),
        _ when body.GetType().GetField("<>4__this") is { } outer => OwnerOf(outer.GetValue(body)),
        IAsyncStateMachine when body.GetType().GetFields().All(field => field.Name is ['<', ..]) => body.GetType(),
        _ => body,
    };

    /// <summary>Skips the classes that the compiler makes for lambdas and async methods.</summary>
    private static Type? ClassOf(MemberInfo? code) => code?.DeclaringType switch
    {
        { Name: ['<', ..] } made => ClassOf(made),
        { IsGenericType: true } generic => generic.GetGenericTypeDefinition(),
        var type => type,
    };
}
