using System.Collections;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Microsoft.Coyote;
using Microsoft.Coyote.Runtime;

namespace Reference.Coyote.Runs;

/// <summary>What Coyote keeps to itself about a run and its <i>operations</i>. An operation is one thread: the body of
/// a task, or what follows an <c>await</c>.</summary>
internal static class Internals
{
    private const string Runtime = "Microsoft.Coyote.Runtime.CoyoteRuntime, Microsoft.Coyote";
    private const string Op = "Microsoft.Coyote.Runtime.ControlledOperation, Microsoft.Coyote";
    public const BindingFlags Any =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
    private const int Enabled = 1, PausedOnDelay = 3, Completed = 7;

    public static readonly Type OperationType = Type.GetType(Op, throwOnError: true)!;

    private static readonly StatusField StatusOf = CompileStatusField();
    private static readonly FieldInfo Executing = Type.GetType(Runtime)!.GetField("ExecutingOperation", Any)!;

    private delegate ref int StatusField(object operation);

    public static object? OperationOfThread => Executing.GetValue(null);

    /// <summary>True while Coyote evaluates the condition on which a task waits.</summary>
    public static bool IsInsideCoyote => IsSynchronized(null);

    public static object? Member(object owner, string name)
    {
        // Reflection doesn't show a base class's private members.
        for (var type = owner.GetType(); ; type = type.BaseType ?? throw new MissingMemberException(name))
        {
            if (type.GetField(name, Any) is { } field) return field.GetValue(owner);
            if (type.GetProperty(name, Any) is { } property) return property.GetValue(owner);
        }
    }

    public static IDictionary OperationsOf(ICoyoteRuntime runtime) => (IDictionary)Member(runtime, "OperationMap")!;

    public static bool HasEnded(object operation) => StatusOf(operation) == Completed;

    public static void Enable(object operation) => StatusOf(operation) = Enabled;

    public static bool CanGoOn(object operation) =>
        TryEnable(operation) || (IsPaused(operation) && StatusOf(operation) == PausedOnDelay);

    /// <summary>Blocks the caller. Coyote ends every pause when the run is over, and then this throws.</summary>
    public static void PauseUntil(Func<bool> condition)
    {
        Operation.PauseUntil(condition);
        if (!IsRunning(RuntimeProvider.Current)) throw new ThreadInterruptedException();
    }

    /// <summary>Tells Coyote that only code under its control completes the task.</summary>
    public static TTask Adopt<TTask>(TTask task) where TTask : Task
    {
        RegisterKnownControlledTask(RuntimeProvider.Current, task);
        return task;
    }

    /// <summary>Ends a run as if it had passed. This throws, unless the caller's operation has ended.</summary>
    public static void Abandon(ICoyoteRuntime runtime)
    {
        var detach = runtime.GetType().GetMethod("Detach", Any)!;
        var status = Enum.Parse(detach.GetParameters()[0].ParameterType, "PathExplored");
        detach.Invoke(runtime, BindingFlags.DoNotWrapExceptions, null, [status], null);
    }

    /// <summary>Returns a task as it is, and for a <c>ValueTask</c> the task or source that it wraps.</summary>
    public static object? Unboxed(object? task) => task is null or Task ? task
        : task.GetType().GetField("_obj", Any)!.GetValue(task);

    /// <summary>Returns the task of a <c>TaskCompletionSource</c>, whose subclass may hide that property.</summary>
    public static Task TaskOf(object source)
    {
        var type = source.GetType();
        while (type.BaseType != typeof(object)) type = type.BaseType!;
        return (Task)type.GetProperty(nameof(Task))!.GetValue(source)!;
    }

    public static bool IsRunning(ICoyoteRuntime runtime) => (bool)Member(runtime, "IsRunning")!;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Id")]
    public static extern ulong IdOf([UnsafeAccessorType(Op)] object operation);

    /// <summary>A hash of who started the operation. Unlike its id, this mostly stays if the order changes.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_SequenceId")]
    public static extern ulong DescentOf([UnsafeAccessorType(Op)] object operation);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "GetOperationExecutingOnThread")]
    [return: UnsafeAccessorType(Op)]
    public static extern object? OperationOn([UnsafeAccessorType(Runtime)] object runtime, Thread thread);

    /// <summary>Starts an operation. An exception in it fails the run.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void Schedule(
        [UnsafeAccessorType(Runtime)] object runtime, Action action, Action? before = null, Action? after = null);

    /// <summary>Has the operation call back as its last act, unless it throws.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "SetContinuationCallback")]
    public static extern void WhenBodyEnds([UnsafeAccessorType(Op)] object operation, Action callback);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "OperationIdCounter")]
    public static extern ref long NextIdOf([UnsafeAccessorType(Runtime)] object runtime);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "Configuration")]
    public static extern ref Configuration ConfigurationOf([UnsafeAccessorType(Runtime)] object runtime);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ParentId")]
    public static extern ulong ParentOf([UnsafeAccessorType(Op)] object operation);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "SyncEvent")]
    public static extern ref ManualResetEventSlim EventOf([UnsafeAccessorType(Op)] object operation);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "CompletionSource")]
    public static extern ref TaskCompletionSource<bool> EndOf([UnsafeAccessorType(Runtime)] object runtime);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void StartMonitoringDeadlocks([UnsafeAccessorType(Runtime)] object runtime);

    /// <summary>An <c>UnsafeAccessor</c> can't return a field whose type is internal.</summary>
    private static StatusField CompileStatusField()
    {
        var method = new DynamicMethod("Status", typeof(int).MakeByRefType(), [typeof(object)], OperationType);
        var code = method.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Castclass, OperationType);
        code.Emit(OpCodes.Ldflda, OperationType.GetField("Status", Any)!);
        code.Emit(OpCodes.Ret);
        return method.CreateDelegate<StatusField>();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void RegisterKnownControlledTask([UnsafeAccessorType(Runtime)] object runtime, Task task);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern bool IsTaskUncontrolled([UnsafeAccessorType(Runtime)] object runtime, Task task);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool TryEnable([UnsafeAccessorType(Op)] object operation);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsPaused")]
    public static extern bool IsPaused([UnsafeAccessorType(Op)] object operation);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod, Name = "get_IsExecutionSynchronized")]
    private static extern bool IsSynchronized([UnsafeAccessorType(Runtime)] object? type);
}
