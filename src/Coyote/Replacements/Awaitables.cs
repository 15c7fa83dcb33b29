using System.Runtime.CompilerServices;
using Reference.Coyote.Runs;
using CoyoteTasks = Microsoft.Coyote.Rewriting.Types.Threading.Tasks;
using Theirs = Microsoft.Coyote.Rewriting.Types.Runtime.CompilerServices;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote changes the type of every variable that holds a configured awaitable to one of its own. These
/// methods return such an awaitable too, but Coyote leaves them alone, so the types would no longer fit.</summary>
[Replaces(typeof(Task))]
internal static class Awaitables
{
    private const UnsafeAccessorKind Field = UnsafeAccessorKind.Field;
    private const string OnContext = "_continueOnCapturedContext";

    public static Theirs.ConfiguredTaskAwaitable ConfigureAwait(this Task self, bool keepsContext) =>
        Leaves(keepsContext)
            ? ConfigureAwait(self, ConfigureAwaitOptions.None)
            : CoyoteTasks.Task.ConfigureAwait(self, keepsContext);

    public static Theirs.ConfiguredTaskAwaitable<T> ConfigureAwait<T>(this Task<T> self, bool keepsContext) =>
        Leaves(keepsContext)
            ? ConfigureAwait(self, ConfigureAwaitOptions.None)
            : CoyoteTasks.Task<T>.ConfigureAwait(self, keepsContext);

    public static Theirs.ConfiguredValueTaskAwaitable ConfigureAwait(this ref ValueTask self, bool keepsContext)
    {
        var awaitable = CoyoteTasks.ValueTask.ConfigureAwait(ref self, keepsContext);
        return Leaves(keepsContext) ? With(awaitable, self.ConfigureAwait(false).GetAwaiter()) : awaitable;
    }

    public static Theirs.ConfiguredValueTaskAwaitable<T> ConfigureAwait<T>(
        this ref ValueTask<T> self, bool keepsContext)
    {
        var awaitable = CoyoteTasks.ValueTask<T>.ConfigureAwait(ref self, keepsContext);
        return Leaves(keepsContext) ? With(awaitable, self.ConfigureAwait(false).GetAwaiter()) : awaitable;
    }

    public static Theirs.ConfiguredTaskAwaitable ConfigureAwait(this Task self, ConfigureAwaitOptions options)
    {
        var awaitable = CoyoteTasks.Task.ConfigureAwait(self, true);
        ref var awaiter = ref AwaiterOf(ref awaitable);
        RealOf(ref awaiter) = self.ConfigureAwait(OnCoyotesContext(options)).GetAwaiter();

        // Coyote's awaiter asks the real one whether to yield only if it has no task to ask.
        if (options.HasFlag(ConfigureAwaitOptions.ForceYielding)) TaskOf(ref awaiter) = null;
        return awaitable;
    }

    public static Theirs.ConfiguredTaskAwaitable<T> ConfigureAwait<T>(this Task<T> self, ConfigureAwaitOptions options)
    {
        var awaitable = CoyoteTasks.Task<T>.ConfigureAwait(self, true);
        ref var awaiter = ref Fields<T>.AwaiterOf(ref awaitable);
        Fields<T>.RealOf(ref awaiter) = self.ConfigureAwait(OnCoyotesContext(options)).GetAwaiter();
        if (options.HasFlag(ConfigureAwaitOptions.ForceYielding)) Fields<T>.TaskOf(ref awaiter) = null;
        return awaitable;
    }

    public static Theirs.ConfiguredValueTaskAwaitable<bool> MoveNextAsync<T>(
        this ref ConfiguredCancelableAsyncEnumerable<T>.Enumerator self)
    {
        var enumerator = Fields<T>.SourceOf(ref self);
        var moved = enumerator.MoveNextAsync();
        Control.CheckValueTask(moved, "System.Collections.Generic.IAsyncEnumerator.MoveNextAsync");
        return ConfigureAwait(ref moved, Fields<T>.KeepsContext(ref self));
    }

    public static Theirs.ConfiguredValueTaskAwaitable DisposeAsync<T>(
        this ref ConfiguredCancelableAsyncEnumerable<T>.Enumerator self) =>
        Dispose(Fields<T>.SourceOf(ref self), Fields<T>.KeepsContext(ref self));

    public static Theirs.ConfiguredValueTaskAwaitable DisposeAsync(this ref ConfiguredAsyncDisposable self) =>
        Dispose(SourceOf(ref self), KeepsContext(ref self));

    private static Theirs.ConfiguredValueTaskAwaitable Dispose(IAsyncDisposable source, bool keepsContext)
    {
        var disposed = Timers.DisposeAsync(source);
        Control.CheckValueTask(disposed, "System.IAsyncDisposable.DisposeAsync");
        return ConfigureAwait(ref disposed, keepsContext);
    }

    /// <summary>Coyote's awaitables always keep the context, which is right only for its own.</summary>
    private static bool Leaves(bool keepsContext) => !keepsContext && Contexts.IsCustom;

    private static T With<T>(T awaitable, object realAwaiter) where T : struct
    {
        object outer = awaitable, inner = Internals.Member(outer, "Awaiter")!;
        inner.GetType().GetField("Awaiter", Internals.Any)!.SetValue(inner, realAwaiter);
        typeof(T).GetField("Awaiter", Internals.Any)!.SetValue(outer, inner);
        return (T)outer;
    }

    private static ConfigureAwaitOptions OnCoyotesContext(ConfigureAwaitOptions options) =>
        Control.IsOn && !Contexts.IsCustom ? options | ConfigureAwaitOptions.ContinueOnCapturedContext : options;

    [UnsafeAccessor(Field, Name = "Awaiter")]
    private static extern ref Theirs.ConfiguredTaskAwaitable.ConfiguredTaskAwaiter AwaiterOf(
        ref Theirs.ConfiguredTaskAwaitable awaitable);

    [UnsafeAccessor(Field, Name = "Awaiter")]
    private static extern ref ConfiguredTaskAwaitable.ConfiguredTaskAwaiter RealOf(
        ref Theirs.ConfiguredTaskAwaitable.ConfiguredTaskAwaiter awaiter);

    [UnsafeAccessor(Field, Name = "AwaitedTask")]
    private static extern ref Task? TaskOf(ref Theirs.ConfiguredTaskAwaitable.ConfiguredTaskAwaiter awaiter);

    [UnsafeAccessor(Field, Name = "_source")]
    private static extern ref IAsyncDisposable SourceOf(ref ConfiguredAsyncDisposable disposable);

    [UnsafeAccessor(Field, Name = OnContext)]
    private static extern ref bool KeepsContext(ref ConfiguredAsyncDisposable disposable);

    private static class Fields<T>
    {
        [UnsafeAccessor(Field, Name = "Awaiter")]
        public static extern ref Theirs.ConfiguredTaskAwaitable<T>.ConfiguredTaskAwaiter AwaiterOf(
            ref Theirs.ConfiguredTaskAwaitable<T> awaitable);

        [UnsafeAccessor(Field, Name = "Awaiter")]
        public static extern ref ConfiguredTaskAwaitable<T>.ConfiguredTaskAwaiter RealOf(
            ref Theirs.ConfiguredTaskAwaitable<T>.ConfiguredTaskAwaiter awaiter);

        [UnsafeAccessor(Field, Name = "AwaitedTask")]
        public static extern ref Task<T>? TaskOf(ref Theirs.ConfiguredTaskAwaitable<T>.ConfiguredTaskAwaiter awaiter);

        [UnsafeAccessor(Field, Name = "_enumerator")]
        public static extern ref IAsyncEnumerator<T> SourceOf(ref ConfiguredCancelableAsyncEnumerable<T>.Enumerator of);

        [UnsafeAccessor(Field, Name = OnContext)]
        public static extern ref bool KeepsContext(ref ConfiguredCancelableAsyncEnumerable<T>.Enumerator of);
    }
}
