using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Races;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Lets Coyote switch tasks before each call to a real channel, which still decides every result.</summary>
/// <remarks>The real channel would resume its waiters on the thread pool. So nobody awaits it: after each call, we look
/// which waits are over, and complete a task of our own for each.</remarks>
internal sealed class ControlledChannel<T> : Channel<T>
{
    private const string Item = "an item from an empty channel", Room = "room in a full channel";

    private readonly List<Wait> _waits = [];
    private readonly bool _isMadeInRun = Control.IsOn;
    private readonly Task _realCompletion;

    /// <summary>A real channel ends its <c>Completion</c> only after others can see that it is closed and empty. This
    /// task follows the real one after a switch.</summary>
    private readonly TaskCompletionSource? _completion;
    private bool _isCompleting;

    public ControlledChannel(Channel<T> real)
    {
        (Reader, Writer) = (new ControlledReader(this, real.Reader), new ControlledWriter(this, real.Writer));
        _realCompletion = real.Reader.Completion;
        if (_isMadeInRun && Run.Current is { IsFirstEdition: false })
            _completion = new(_realCompletion.CreationOptions);
    }

    public bool ResumesInline { get; init; }

    /// <summary>Otherwise, the last read and the end of <c>Completion</c> are one step.</summary>
    public bool ReadsWithoutLock { get; init; }

    public Func<CancellationToken, OperationCanceledException> Cancellation { get; init; } = token => new(token);

    private bool IsControlled => _isMadeInRun || Control.FullRun is not null;

    private TResult Step<TResult>(Func<TResult> call, bool closes = false)
    {
        if (!IsControlled)
        {
            var result = call();
            Wake();
            return result;
        }
        Operation.ScheduleNext();
        ExploredThread.Current?.Changes(this);

        // The real channel takes a real lock. A switch while it is held would block the next task for good.
        SchedulingPoint.Suppress();
        try
        {
            return call();
        }
        finally
        {
            SchedulingPoint.Resume();
            if (_completion is not null && _realCompletion.IsCompleted && !_isCompleting)
                Complete(_completion, switchesFirst: closes || ReadsWithoutLock);
            Wake();
        }
    }

    private void Complete(TaskCompletionSource completion, bool switchesFirst)
    {
        _isCompleting = true;
        try
        {
            if (!switchesFirst) return;
            if (ExploredThread.Current is { } explored)
            {
                explored.Access(explored.Execution.LocationOf(this), writes: true, "completes the channel");
                explored.Changes(this);
            }
            else Operation.ScheduleNext();
        }
        finally
        {
            completion.SetFromTask(_realCompletion);

            // As in .NET, the error doesn't count as unobserved, because the readers get it too.
            _ = completion.Task.Exception;
        }
    }

    private ValueTask<TResult> StepAsync<TResult>(
        Func<CancellationToken, ValueTask<TResult>> call, CancellationToken cancellation, string wanted = Item) =>
        Step(() =>
        {
            if (!IsControlled || cancellation.IsCancellationRequested) return call(cancellation);
            var waking = WakeOn(cancellation, out var own);
            var real = call(own);
            var result = new TaskCompletionSource<TResult>();
            Add(new(() => real.IsCompleted, () => result.SetFromTask(real.IsCanceled && own.IsCancellationRequested
                ? Control.Cancelled<TResult>(Cancellation(cancellation))
                : real.AsTask()), waking));
            Notes.Promises(result.Task, wanted);
            return new ValueTask<TResult>(Control.Registered(Internals.Adopt(result.Task), cancellation));
        });

    private ValueTask StepAsync(Func<CancellationToken, ValueTask> call, CancellationToken cancellation) => Step(() =>
    {
        if (!IsControlled || cancellation.IsCancellationRequested) return call(cancellation);
        var waking = WakeOn(cancellation, out var own);
        var real = call(own);
        var result = new TaskCompletionSource();
        Add(new(() => real.IsCompleted, () => result.SetFromTask(real.IsCanceled && own.IsCancellationRequested
            ? Control.Cancelled<bool>(Cancellation(cancellation))
            : real.AsTask()), waking));
        Notes.Promises(result.Task, Room);
        return new ValueTask(Control.Registered(Internals.Adopt(result.Task), cancellation));
    });

    /// <param name="own">The token for the real call, with which the end of the run can cancel it too.</param>
    private Waking WakeOn(CancellationToken cancellation, out CancellationToken own)
    {
        var source = new CancellationTokenSource();
        own = source.Token;
        return new(source, cancellation.UnsafeRegister(_ =>
        {
            source.Cancel();
            Wake();
        }, null));
    }

    private void Add(Wait wait)
    {
        if (wait.IsOver())
        {
            wait.End();
            return;
        }
        lock (_waits) _waits.Add(wait);

        // The channel may outlive the run, whose reader would then take an item of the next.
        Run.Current?.Ended += () =>
        {
            lock (_waits)
                if (_waits.Remove(wait)) wait.Waking.Source.Cancel();
        };
    }

    private void Wake()
    {
        while (TakeOne() is { } wait)
        {
            if (ResumesInline && Run.Current is { IsFirstEdition: false }) wait.End();
            else Control.WithoutInlining(wait.End);
        }
    }

    private Wait? TakeOne()
    {
        // Those that waited for the close find Completion ended.
        if (_isCompleting && !_completion!.Task.IsCompleted) return null;
        lock (_waits)
        {
            var over = _waits.Find(wait => wait.IsOver());
            if (over is not null) _waits.Remove(over);
            return over;
        }
    }

    private sealed record Waking(CancellationTokenSource Source, CancellationTokenRegistration Registration);

    private sealed record Wait(Func<bool> IsOver, Action Complete, Waking Waking)
    {
        public void End()
        {
            Waking.Registration.Unregister();
            Complete();
        }
    }

    private sealed class ControlledReader(ControlledChannel<T> channel, ChannelReader<T> real)
        : ChannelReader<T>, IAnnouncesAccesses
    {
        public override bool CanCount => real.CanCount;

        public override bool CanPeek => real.CanPeek;

        public override int Count => channel.Step(() => real.Count);

        public override Task Completion
        {
            get
            {
                ExploredThread.Current?.Changes(channel);
                return Internals.Adopt(channel._completion?.Task ?? real.Completion);
            }
        }

        public override bool TryRead([MaybeNullWhen(false)] out T item)
        {
            (var found, item) = channel.Step(() => (real.TryRead(out var read), read));
            return found;
        }

        public override bool TryPeek([MaybeNullWhen(false)] out T item)
        {
            (var found, item) = channel.Step(() => (real.TryPeek(out var seen), seen));
            return found;
        }

        public override ValueTask<T> ReadAsync(CancellationToken cancellation) =>
            channel.StepAsync(real.ReadAsync, cancellation);

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellation) =>
            channel.StepAsync(real.WaitToReadAsync, cancellation);

        public override IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancellation) =>
            channel.IsControlled ? ReadAllInContext(cancellation) : base.ReadAllAsync(cancellation);

        /// <summary>Unlike the original, this resumes in the caller's context, which is Coyote's.</summary>
        private async IAsyncEnumerable<T> ReadAllInContext([EnumeratorCancellation] CancellationToken cancellation)
        {
            while (await WaitToReadAsync(cancellation))
                while (TryRead(out var item)) yield return item;
        }
    }

    private sealed class ControlledWriter(ControlledChannel<T> channel, ChannelWriter<T> real)
        : ChannelWriter<T>, IAnnouncesAccesses
    {
        public override bool TryWrite(T item) => channel.Step(() => real.TryWrite(item));

        public override bool TryComplete(Exception? error) => channel.Step(() => real.TryComplete(error), closes: true);

        public override ValueTask WriteAsync(T item, CancellationToken cancellation) =>
            channel.StepAsync(own => real.WriteAsync(item, own), cancellation);

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellation) =>
            channel.StepAsync(real.WaitToWriteAsync, cancellation, Room);
    }
}
