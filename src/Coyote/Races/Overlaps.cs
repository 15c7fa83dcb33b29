using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Rewriting;
using Microsoft.Coyote.Specifications;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Races;

/// <summary>Fails a run in which two tasks are inside one collection that isn't thread-safe, and one changes it.
/// </summary>
/// <remarks>A collection's code isn't rewritten, so no switch could make it go wrong. Instead a task pauses at the
/// start of its call, with all its locks. If another gets there meanwhile, nothing keeps the two apart, so the alarm is
/// never false.</remarks>
internal sealed class Overlaps
{
    private ImmutableList<Visit> _paused = [];
    private ImmutableDictionary<Delegate, Delegate> _watched = ImmutableDictionary<Delegate, Delegate>.Empty;

    private sealed record Visit(object Collection, string Call, bool Writes, StackTrace? Stack)
    {
        public Thread Thread { get; } = Thread.CurrentThread;
    }

    /// <summary>Rewritten code calls this before it calls a method of a collection, or passes one to .NET.</summary>
    public static void Before(object? target, string call, bool writes, int site)
    {
        if (Accesses.Current is not { } run || (site < 0 && !run.SwitchesAtCalls)) return;
        if (!run.Checks.Collections || UnsafeCollections.Behind(target) is not { } collection)
            Accesses.Switch(new(site, target, Writes: writes), null);
        else Enter(run, collection, call, writes && !ReplacesOneItem(collection, call), site);
    }

    /// <summary>The same for a target whose type is a type parameter.</summary>
    public static void BeforeGeneric<T>(ref T target, string call, bool writes, int site) where T : allows ref struct
    {
        if (!typeof(T).IsValueType) Before(Unsafe.As<T, object>(ref target), call, writes, site);
    }

    /// <summary>Adds the check to a delegate such as <c>list.Add</c>. Equal delegates stay equal.</summary>
    public static Delegate Watch(Delegate method, string call, bool writes, int site) =>
        Accesses.OfThread is not { Checks.Collections: true } run ? method
            : ImmutableInterlocked.GetOrAdd(ref run.Overlaps._watched, method, _ =>
            {
                Action check = () => Before(method.Target, call, writes, site);
                var signature = method.GetType().GetMethod("Invoke")!;
                var first = Expression.Lambda(method.GetType(),
                    Expression.Block(
                        Expression.Invoke(Expression.Constant(check)), Expression.Default(signature.ReturnType)),
                    signature.GetParameters().Select(parameter => Expression.Parameter(parameter.ParameterType)));
                return Delegate.Combine(first.Compile(preferInterpretation: true), method);
            });

    public static void Enter(Accesses run, object collection, string call, bool writes, int site)
    {
        // A Hashtable allows readers beside one writer.
        if (collection is Hashtable && !writes) return;
        foreach (var other in run.Overlaps._paused)
        {
            if (other.Collection == collection && (writes || other.Writes) && other.Thread != Thread.CurrentThread
                && !Internals.IsInsideCoyote) Fail(other, new(collection, call, writes, new()));
        }
        var explored = ExploredThread.Current;
        if (explored is null && !run.Chooses(site, isWanted: true)) return;

        var stack = explored is null && !Run.Current!.Story.HasEnded ? new StackTrace() : null;
        var visit = new Visit(collection, call, writes, stack);
        ImmutableInterlocked.Update(ref run.Overlaps._paused, all => all.Add(visit));
        if (explored is not null)
        {
            // An exhaustive search stops before each call anyway, which is too often for a stack trace.
            explored.Leaving += Leave;
            return;
        }
        try
        {
            Run.Current!.StepBefore(new(site, collection, Writes: writes), $"finishes {call}");
        }
        finally
        {
            Leave();
        }

        void Leave() => ImmutableInterlocked.Update(ref run.Overlaps._paused,
            all => all.Remove(visit, ReferenceEqualityComparer.Instance));
    }

    /// <summary>Tasks may fill different places of a list, as they may those of an array.</summary>
    private static bool ReplacesOneItem(object collection, string call) =>
        collection is IList and not IDictionary && call.EndsWith(".set_Item", StringComparison.Ordinal);

    private static void Fail(Visit first, Visit second) => Specification.Assert(false, "{0}",
        $"Race on a {first.Collection.GetType().Name.Split('`')[0]}, which isn't thread-safe. Two tasks use it at "
        + $"once, and no lock keeps them apart:\n  {Describe(first)}\n  {Describe(second)}");

    private static string Describe(Visit visit)
    {
        if (visit.Stack is null) return $"{visit.Call} in the interrupted task";
        var caller = visit.Stack.GetFrames().Select(frame => frame.GetMethod()).FirstOrDefault(method =>
            method is not null && RewritingEngine.IsAssemblyRewritten(method.Module.Assembly));
        return $"{visit.Call} in {caller?.DeclaringType?.FullName?.Replace('+', '.')}.{caller?.Name}()";
    }
}
