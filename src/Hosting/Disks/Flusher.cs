using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>Syncs files to disk on a separate thread, one after another. The other threads needn't wait for the
/// disk.</summary>
/// <remarks>Code that awaits a sync continues on the flusher's thread. An idle event loop can therefore handle the
/// result without a thread switch.</remarks>
public sealed class Flusher : IDisposable
{
    private readonly object _gate = new();
    private readonly Queue<Action> _waiting = [];
    private Thread? _thread;
    private bool _ended;

    public Task FlushAsync(SafeFileHandle file, string path)
    {
        var done = new TaskCompletionSource();
        ObjectDisposedException.ThrowIf(!TryAdd(() => Flush(file, path, done)), this);
        return done.Task;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _ended = true;
            Monitor.Pulse(_gate);
        }
    }

    private bool TryAdd(Action work)
    {
        lock (_gate)
        {
            if (_ended) return false;
            _waiting.Enqueue(work);
            if (_thread is null) (_thread = new Thread(Run) { IsBackground = true, Name = "flusher" }).Start();
            else Monitor.Pulse(_gate);
            return true;
        }
    }

    private void Run()
    {
        while (Next() is { } work) work();
    }

    private static void Flush(SafeFileHandle file, string path, TaskCompletionSource done)
    {
        try
        {
            Posix.FlushData(file);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            done.SetException(DiskException.CanExplain(e) ? DiskException.Of(path, e) : e);
            return;
        }
        done.SetResult();
    }

    private Action? Next()
    {
        lock (_gate)
        {
            while (_waiting.Count == 0)
            {
                if (_ended) return null;
                Monitor.Wait(_gate);
            }
            return _waiting.Dequeue();
        }
    }

    /// <summary>
    /// An awaitable that always continues on the flusher's thread. A task can't guarantee that, because it may complete
    /// before it is awaited.
    /// </summary>
    internal readonly struct Turn(Flusher flusher) : INotifyCompletion
    {
        public bool IsCompleted => false;

        public Turn GetAwaiter() => this;

        public void OnCompleted(Action continuation)
        {
            if (!flusher.TryAdd(continuation)) continuation();
        }

        public void GetResult()
        {
            // Only the thread has changed.
        }
    }
}
