using System.Numerics;
using Reference.Coyote.Runs;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;
using Options = System.Threading.Tasks.ParallelOptions;
using Token = System.Threading.CancellationToken;

namespace Reference.Coyote.Replacements;

/// <summary>The asynchronous parallel loops, whose originals start their workers on the thread pool.</summary>
[Replaces(typeof(Parallel))]
internal static class AsyncLoops
{
    public static Task ForAsync<T>(T from, T to, Func<T, Token, ValueTask> body)
        where T : IBinaryInteger<T> => ForAsync(from, to, new Options(), body);

    public static Task ForAsync<T>(T from, T to, Token token, Func<T, Token, ValueTask> body)
        where T : IBinaryInteger<T> => ForAsync(from, to, new Options { CancellationToken = token }, body);

    public static Task ForAsync<T>(T from, T to, Options options, Func<T, Token, ValueTask> body)
        where T : IBinaryInteger<T> => Control.IsOn && options is not null && body is not null
            ? new Loop<T>(Range(from, to).ToAsyncEnumerable(), options, body).Start()
            : Parallel.ForAsync(from, to, options!, body!);

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Token, ValueTask> body) =>
        ForEachAsync(items, new Options(), body);

    public static Task ForEachAsync<T>(IEnumerable<T> items, Token token, Func<T, Token, ValueTask> body) =>
        ForEachAsync(items, new Options { CancellationToken = token }, body);

    public static Task ForEachAsync<T>(IEnumerable<T> items, Options options, Func<T, Token, ValueTask> body) =>
        Control.IsOn && items is not null && options is not null && body is not null
            ? new Loop<T>(items.ToAsyncEnumerable(), options, body).Start()
            : Parallel.ForEachAsync(items!, options!, body!);

    public static Task ForEachAsync<T>(IAsyncEnumerable<T> items, Func<T, Token, ValueTask> body) =>
        ForEachAsync(items, new Options(), body);

    public static Task ForEachAsync<T>(IAsyncEnumerable<T> items, Token token, Func<T, Token, ValueTask> body) =>
        ForEachAsync(items, new Options { CancellationToken = token }, body);

    public static Task ForEachAsync<T>(IAsyncEnumerable<T> items, Options options, Func<T, Token, ValueTask> body) =>
        Control.IsOn && items is not null && options is not null && body is not null
            ? new Loop<T>(items, options, body).Start()
            : Parallel.ForEachAsync(items!, options!, body!);

    private static IEnumerable<T> Range<T>(T from, T to) where T : IBinaryInteger<T>
    {
        for (var at = from; at < to; at++) yield return at;
    }

    /// <summary>As in the original, a worker starts the next once it has an item, and an exception cancels the others.
    /// </summary>
    private sealed class Loop<T>(IAsyncEnumerable<T> items, Options options, Func<T, Token, ValueTask> body)
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly SemaphoreSlim _turn = CoyoteSemaphore.Create(1);
        private readonly TaskCompletionSource _done = new();
        private readonly List<Exception> _errors = [];
        private int _unstarted = options.MaxDegreeOfParallelism > 0 ? options.MaxDegreeOfParallelism : Loops.MostTasks;
        private int _working;
        private CancellationTokenRegistration _link;

        public Task Start()
        {
            if (options.CancellationToken.IsCancellationRequested) return Task.FromCanceled(options.CancellationToken);
            if (options.TaskScheduler is { } own && own != TaskScheduler.Default && own != TaskScheduler.Current)
                Control.ReportConcurrency("System.Threading.Tasks.ParallelOptions.TaskScheduler");
            _link = options.CancellationToken.UnsafeRegister(_ => _stop.Cancel(), null);
            Control.Registered(_done.Task, options.CancellationToken);
            StartWorker(items.GetAsyncEnumerator(_stop.Token));
            return Internals.Adopt(_done.Task);
        }

        private void StartWorker(IAsyncEnumerator<T> source)
        {
            (_unstarted, _working) = (_unstarted - 1, _working + 1);
            Tasks.Run(async () =>
            {
                await Guard(() => Work(source));
                if (_errors.Count > 0) await Guard(() => Cancellations.CancelAsync(_stop));
                if (--_working > 0) return;

                _link.Unregister();
                await Guard(async () => await source.DisposeAsync());
                if (options.CancellationToken.IsCancellationRequested) _done.SetCanceled(options.CancellationToken);
                else if (_errors.Count > 0) _done.SetException(_errors);
                else _done.SetResult();
            });
        }

        private async Task Work(IAsyncEnumerator<T> source)
        {
            for (var isFirst = true; ; isFirst = false)
            {
                T item;
                await CoyoteSemaphore.WaitAsync(_turn);
                try
                {
                    if (_stop.IsCancellationRequested || !await source.MoveNextAsync()) return;
                    item = source.Current;
                }
                finally
                {
                    CoyoteSemaphore.Release(_turn);
                }
                if (isFirst && _unstarted > 0) StartWorker(source);
                await body(item, _stop.Token);
            }
        }

        private async Task Guard(Func<Task> action)
        {
            try
            {
                await action();
            }
            catch (Exception error) when (error is not ThreadInterruptedException)
            {
                _errors.Add(error);
            }
        }
    }
}
