using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>Syncs files to disk on a separate thread, one after another. The other threads needn't wait for the
/// disk.</summary>
/// <remarks>Code that awaits a sync continues on the flusher's thread. An idle event loop can therefore handle the
/// result without a thread switch.</remarks>
public sealed class Flusher : IDisposable
{
    private readonly object _gate = new();
    private readonly Queue<(SafeFileHandle File, string Path, TaskCompletionSource Done)> _waiting = [];
    private Thread? _thread;
    private bool _ended;

    public Task FlushAsync(SafeFileHandle file, string path)
    {
        var done = new TaskCompletionSource();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_ended, this);
            _waiting.Enqueue((file, path, done));
            if (_thread is null) Start();
            else Monitor.Pulse(_gate);
        }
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

    private void Start()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "flusher" };
        _thread.Start();
    }

    private void Run()
    {
        while (Next() is var (file, path, done))
        {
            try
            {
                Posix.FlushData(file);
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                done.SetException(DiskException.CanExplain(e) ? DiskException.Of(path, e) : e);
                continue;
            }
            done.SetResult();
        }
    }

    private (SafeFileHandle File, string Path, TaskCompletionSource Done)? Next()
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
}
