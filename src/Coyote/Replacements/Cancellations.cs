using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;
using static Reference.Coyote.Runs.Internals;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;
using Source = System.Threading.CancellationTokenSource;

namespace Reference.Coyote.Replacements;

[Replaces(typeof(Source))]
internal static class Cancellations
{
    private const string Name = "System.Threading.CancellationTokenSource";

    public static Source New(int delay) => New(TimeSpan.FromMilliseconds(delay));

    public static Source New(TimeSpan delay) => New(delay, TimeProvider.System);

    public static Source New(TimeSpan delay, TimeProvider clock) =>
        new(delay, Control.TimersOf(clock, $"{Name}..ctor"));

    public static Source CreateLinkedTokenSource(CancellationToken token) =>
        Linked(Source.CreateLinkedTokenSource(token), [token]);

    public static Source CreateLinkedTokenSource(CancellationToken one, CancellationToken other) =>
        Linked(Source.CreateLinkedTokenSource(one, other), [one, other]);

    public static Source CreateLinkedTokenSource(CancellationToken[] tokens) =>
        Linked(Source.CreateLinkedTokenSource(tokens), tokens);

    public static Source CreateLinkedTokenSource(ReadOnlySpan<CancellationToken> tokens) =>
        Linked(Source.CreateLinkedTokenSource(tokens), tokens);

    public static void CancelAfter(this Source self, int delay) => CancelAfter(self, TimeSpan.FromMilliseconds(delay));

    /// <summary>The original makes a real timer only if the source has none.</summary>
    public static void CancelAfter(this Source self, TimeSpan delay)
    {
        var timer = TimerOf(self);
        if (timer is VirtualTimer old && old.Clock != Clock.Current) TimerOf(self) = timer = null;
        if (timer is null && Clock.Use() is { } clock)
            using (ExecutionContext.SuppressFlow())
                TimerOf(self) = new VirtualTimer(clock, () => NotifyCancellation(self, false));
        else if (timer is null || timer.GetType().Assembly == typeof(Source).Assembly)
            Control.ReportConcurrency($"{Name}.CancelAfter");
        self.CancelAfter(delay);
    }

    /// <summary>The original refuses if the timer isn't the system's.</summary>
    public static bool TryReset(this Source self)
    {
        if (TimerOf(self) is VirtualTimer { HasExpired: false } timer)
        {
            timer.Dispose();
            TimerOf(self) = null;
        }
        return self.TryReset();
    }

    /// <summary>The original runs the callbacks on the thread pool, and the first edition inside the call.</summary>
    public static Task CancelAsync(this Source self)
    {
        if (!Control.IsOn) return self.CancelAsync();
        if (Run.Current is { IsFirstEdition: false })
        {
            if (IsDisposed(self)) return self.CancelAsync();
            var hasCallbacks = TransitionToCancellationRequested(self) && CallbacksOf(self) is not null;
            return hasCallbacks ? CoyoteTask.Run(() => ExecuteCallbackHandlers(self, false)) : Task.CompletedTask;
        }
        try
        {
            self.Cancel();
            return Task.CompletedTask;
        }
        catch (Exception error) when (error is AggregateException or ObjectDisposedException)
        {
            return Task.FromException(error);
        }
    }

    public static bool get_IsCancellationRequested(this Source self)
    {
        Clock.Current?.Poll();
        return self.IsCancellationRequested;
    }

    public static bool get_IsCancellationRequested(this ref CancellationToken self)
    {
        Clock.Current?.Poll();
        return self.IsCancellationRequested;
    }

    public static void ThrowIfCancellationRequested(this ref CancellationToken self)
    {
        Clock.Current?.Poll();
        self.ThrowIfCancellationRequested();
    }

    /// <summary>The original waits for a callback that another task is running, unseen by Coyote.</summary>
    public static void Dispose(this ref CancellationTokenRegistration self)
    {
        if (Run.Current is not null && EndOfCallback(self) is { } hasEnded)
        {
            Notes.Wants("a callback of the token");
            PauseUntil(hasEnded);
        }
        self.Dispose();
    }

    public static ValueTask DisposeAsync(this ref CancellationTokenRegistration self)
    {
        if (Run.Current is null) return self.DisposeAsync();
        if (!Run.Current.IsFirstEdition && EndOfCallback(self) is { } hasEnded && !hasEnded())
            return new(CoyoteTask.Run(() => PauseUntil(hasEnded)));
        Dispose(ref self);
        return default;
    }

    public static void Dispose(this Source self) => Dispose((IDisposable)self);

    public static void Dispose(this IDisposable self)
    {
        if (self is Source or CancellationTokenRegistration && Run.Current is not null) Unlink(self);
        if (self is ReaderWriterLockSlim gate) ReaderWriterLocks.Dispose(gate);
        self.Dispose();
    }

    internal static void Unlink(IDisposable self)
    {
        foreach (ref var registration in RegistrationsIn(self).AsSpan()) Dispose(ref registration);
    }

    /// <summary>Stops the real timer that code which isn't rewritten has set.</summary>
    internal static void DropTimer(Source self)
    {
        TimerOf(self)?.Dispose();
        TimerOf(self) = null;
    }

    /// <summary>Returns what to wait for, if another thread may be running the callback.</summary>
    private static Func<bool>? EndOfCallback(CancellationTokenRegistration self)
    {
        if (!self.Token.IsCancellationRequested || self.Unregister()) return null;
        return CancellingThreadOf(self) == Environment.CurrentManagedThreadId
            ? null
            : () => RunningCallbackOf(self) != CallbackOf(ref self);
    }

    private static Source Linked(Source linked, ReadOnlySpan<CancellationToken> tokens)
    {
        foreach (var token in tokens)
            Control.Registered(() => !linked.IsCancellationRequested && !IsDisposed(linked), token);
        return linked;
    }

    /// <summary>A linked source has a registration with each of its tokens.</summary>
    private static CancellationTokenRegistration[] RegistrationsIn(object? value) => value switch
    {
        CancellationTokenRegistration one => [one],
        CancellationTokenRegistration[] many => many,
        Source => [.. LinksOf(value).SelectMany(RegistrationsIn)],
        _ => [],
    };
}
