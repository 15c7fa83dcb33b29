using System.Net.Sockets;

namespace Reference.Hosting;

/// <summary>
/// Waits for one socket's data on a dedicated thread, and runs the reader there. That reader thus can't be delayed by
/// busy <see cref="SocketThreads"/> or a busy thread pool.
/// </summary>
internal sealed class SocketWaiter : IDisposable
{
    private readonly object _gate = new();
    private readonly Socket _socket;
    private TaskCompletionSource? _asked;
    private bool _ended;

    public SocketWaiter(Socket socket)
    {
        _socket = socket;
        new Thread(Run) { IsBackground = true, Name = "socket waiter" }.UnsafeStart();
    }

    /// <summary>Completes when the socket is readable or closed.</summary>
    public Task WaitAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_ended) return Task.CompletedTask;
            _asked = new();
            Monitor.Pulse(_gate);
            return _asked.Task.WaitAsync(cancellation);
        }
    }

    /// <summary>Ends the thread. Close the socket first, because that ends a wait.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _ended = true;
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (Next() is { } asked)
        {
            try
            {
                _socket.Poll(Timeout.Infinite, SelectMode.SelectRead);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The following read reports the error.
            }
            asked.SetResult();
        }
    }

    private TaskCompletionSource? Next()
    {
        lock (_gate)
        {
            while (_asked is null && !_ended) Monitor.Wait(_gate);
            (var asked, _asked) = (_asked, null);
            return asked;
        }
    }
}
