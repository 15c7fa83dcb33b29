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

    public ControlledChannel(Channel<T> real) =>
        (Reader, Writer) = (new ControlledReader(this, real.Reader), new ControlledWriter(this, real.Writer));

    private TResult Step<TResult>(Func<TResult> call)
    {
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
            Wake();
        }
    }

    private ValueTask<TResult> StepAsync<TResult>(
        Func<ValueTask<TResult>> call, CancellationToken cancellation, string wanted = Item) =>
        Step(() =>
        {
            var waking = WakeOn(cancellation);
            var real = call();
            var result = new TaskCompletionSource<TResult>();
            Add(new(() => real.IsCompleted, () => result.SetFromTask(real.AsTask()), waking));
            Notes.Promises(result.Task, wanted);
            return new ValueTask<TResult>(Control.Registered(Internals.Adopt(result.Task), cancellation));
        });

    private ValueTask StepAsync(Func<ValueTask> call, CancellationToken cancellation) => Step(() =>
    {
        var waking = WakeOn(cancellation);
        var real = call();
        var result = new TaskCompletionSource();
        Add(new(() => real.IsCompleted, () => result.SetFromTask(real.AsTask()), waking));
        Notes.Promises(result.Task, Room);
        return new ValueTask(Control.Registered(Internals.Adopt(result.Task), cancellation));
    });

    /// <summary>A token calls back in reverse order. So this must precede the real call, to see what that does.
    /// </summary>
    private CancellationTokenRegistration WakeOn(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(_ => Wake(), null);

    private void Add(Wait wait)
    {
        if (wait.IsOver()) wait.End();
        else lock (_waits) _waits.Add(wait);
    }

    private void Wake() => Control.WithoutInlining(() =>
    {
        while (TakeOne() is { } wait) wait.End();
    });

    private Wait? TakeOne()
    {
        lock (_waits)
        {
            var over = _waits.Find(wait => wait.IsOver());
            if (over is not null) _waits.Remove(over);
            return over;
        }
    }

    private sealed record Wait(Func<bool> IsOver, Action Complete, CancellationTokenRegistration Waking)
    {
        public void End()
        {
            Waking.Unregister();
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
                return Internals.Adopt(real.Completion);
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
            channel.StepAsync(() => real.ReadAsync(cancellation), cancellation);

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellation) =>
            channel.StepAsync(() => real.WaitToReadAsync(cancellation), cancellation);

        /// <summary>Unlike the original, this resumes in the caller's context, which is Coyote's.</summary>
        public override async IAsyncEnumerable<T> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation)
        {
            while (await WaitToReadAsync(cancellation))
                while (TryRead(out var item)) yield return item;
        }
    }

    private sealed class ControlledWriter(ControlledChannel<T> channel, ChannelWriter<T> real)
        : ChannelWriter<T>, IAnnouncesAccesses
    {
        public override bool TryWrite(T item) => channel.Step(() => real.TryWrite(item));

        public override bool TryComplete(Exception? error) => channel.Step(() => real.TryComplete(error));

        public override ValueTask WriteAsync(T item, CancellationToken cancellation) =>
            channel.StepAsync(() => real.WriteAsync(item, cancellation), cancellation);

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellation) =>
            channel.StepAsync(() => real.WaitToWriteAsync(cancellation), cancellation, Room);
    }
}
