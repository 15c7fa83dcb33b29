using System.Net;
using Reference.Hosting;

namespace Reference.Simulation;

/// <summary>Simulates a network in memory. Written bytes may arrive late, some writes are slow, and any connection may
/// break.</summary>
internal sealed class SimNetwork(SimWorld world)
{
    private readonly SortedDictionary<int, Listener> _listeners = [];
    private readonly List<Connection> _connections = [];
    private int _accepted;

    /// <summary>The writes to simulated connections that haven't completed yet.</summary>
    public List<SlowWrite> SlowWrites { get; } = [];

    /// <summary>The open connections. The list contains only one end of each connection.</summary>
    public IReadOnlyList<Connection> OpenConnections =>
        [.. _connections.Where(c => !c.IsClosed && c.Process.Id < c.Other.Process.Id)];

    /// <summary>Returns the network for one process. A dead process can't use the network any more.</summary>
    public INetwork Of(SimProcess process) => new Adapter(this, process);

    /// <summary>Closes the ports and connections of a dead process.</summary>
    public void Kill(SimProcess process)
    {
        foreach (var (port, _) in _listeners.Where(l => l.Value.Process == process).ToArray()) _listeners.Remove(port);
        SlowWrites.RemoveAll(w => w.By.Process == process);
        world.Events.Forget(process);
        foreach (var connection in _connections.Where(c => c.Process == process).ToArray())
            connection.Other.Break(world.Chance(2));
        RemoveClosed();
    }

    /// <summary>Completes a delayed network write. The bytes are taken from the sender's buffer only now, so that tests
    /// catch senders that reuse a buffer too early.</summary>
    public void Complete(SlowWrite write)
    {
        SlowWrites.Remove(write);
        var isTaken = !write.By.IsClosed && write.By.Other.Take(write.Bytes);
        Post(write.By.Process, () =>
        {
            if (isTaken) write.Done.SetResult();
            else write.Done.SetException(new IOException("the connection broke"));
        });
    }

    /// <summary>Breaks a connection at both ends. Bytes that haven't been read yet may be lost.</summary>
    public void Break(Connection connection)
    {
        connection.Break(world.Chance(2));
        connection.Other.Break(world.Chance(2));
        RemoveClosed();
    }

    private void RemoveClosed() => _connections.RemoveAll(c => c.IsClosed && c.Other.IsClosed);

    private IListener Listen(SimProcess process, IPEndPoint endpoint)
    {
        if (_listeners.ContainsKey(endpoint.Port)) throw new AddressInUseException(endpoint);
        var listener = new Listener(this, process, endpoint);
        _listeners.Add(endpoint.Port, listener);
        return listener;
    }

    private Connection? Connect(SimProcess process, int port)
    {
        if (!_listeners.TryGetValue(port, out var listener)) return null;
        var remote = new IPEndPoint(IPAddress.Loopback, ++_accepted);
        var near = new Connection(this, process, listener.Local);
        var far = new Connection(this, listener.Process, remote);
        (near.Other, far.Other) = (far, near);
        _connections.Add(near);
        _connections.Add(far);
        listener.Take(far);
        return near;
    }

    private sealed class Adapter(SimNetwork network, SimProcess process) : INetwork
    {
        public IListener Listen(IPEndPoint endpoint) => network.Listen(process, endpoint);

        public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            network.CountActivity();
            if (process.IsDead) return SimProcess.Never<IConnection>();
            var done = new TaskCompletionSource<IConnection>();
            network.Post(process, () =>
            {
                if (cancellation.IsCancellationRequested) done.SetCanceled(cancellation);
                else if (network.Connect(process, port) is { } connection) done.SetResult(connection);
                else done.SetException(new IOException($"the connection to port {port} is refused"));
            });
            return done.Task;
        }
    }

    private sealed class Listener(SimNetwork network, SimProcess process, IPEndPoint local) : IListener
    {
        private readonly Queue<Connection> _waiting = [];
        private TaskCompletionSource? _acceptor;
        private bool _disposed;

        public SimProcess Process { get; } = process;

        public IPEndPoint Local { get; } = local;

        public async Task<IConnection?> AcceptAsync(CancellationToken cancellation)
        {
            while (true)
            {
                network.CountActivity();
                if (Process.IsDead) return await SimProcess.Never<IConnection>();
                if (_disposed) return null;
                if (_waiting.TryDequeue(out var connection)) return connection;
                _acceptor = new();
                await _acceptor.Task;
            }
        }

        public void Take(Connection connection)
        {
            _waiting.Enqueue(connection);
            Wake();
        }

        public void Dispose()
        {
            _disposed = true;
            if (Process.IsDead) return;        // the server's next process may use the port already
            network._listeners.Remove(Local.Port);
            while (_waiting.TryDequeue(out var connection)) connection.Abort();
            Wake();
        }

        private void Wake()
        {
            var acceptor = _acceptor;
            _acceptor = null;
            if (acceptor is not null) network.Post(Process, acceptor.SetResult);
        }
    }

    private void CountActivity() => world.CountActivity();

    private void Post(SimProcess process, Action deliver) => world.Events.Post(process, deliver);

    /// <summary>Describes an unfinished write.</summary>
    internal sealed record SlowWrite(Connection By, ReadOnlyMemory<byte> Bytes, TaskCompletionSource Done);

    /// <summary>Simulates one end of a connection.</summary>
    internal sealed class Connection(SimNetwork network, SimProcess process, IPEndPoint remote) : IConnection
    {
        private const int SlowOneIn = 6;

        private readonly Queue<byte> _arrived = [];
        private (Memory<byte> Buffer, TaskCompletionSource<int> Done)? _reader;
        private bool _ended;            // the other end sends nothing more
        private bool _isWakePosted;     // an event that completes the pending read is already queued

        public SimProcess Process { get; } = process;

        public Connection Other { get; set; } = null!;

        public bool IsClosed { get; private set; }

        public IPEndPoint Remote { get; } = remote;

        public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            network.CountActivity();
            if (Process.IsDead) return new(SimProcess.Never<int>());
            if (IsClosed) return new(Task.FromException<int>(new IOException("the connection broke")));
            if (_arrived.Count > 0 || _ended) return new(Read(buffer.Span));
            _reader = (buffer, new());
            return new(_reader.Value.Done.Task);
        }

        public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
        {
            network.CountActivity();
            if (Process.IsDead) return new(SimProcess.Never<bool>());
            if (!IsClosed && network.Chance(SlowOneIn))
            {
                var slow = new SlowWrite(this, bytes, new());
                network.SlowWrites.Add(slow);
                return new(slow.Done.Task);
            }
            return !IsClosed && Other.Take(bytes)
                ? ValueTask.CompletedTask
                : new(Task.FromException(new IOException("the connection broke")));
        }

        /// <summary>Buffers bytes that arrive at this end of the connection, until the receiving process reads them.
        /// Returns false if the connection is broken.</summary>
        public bool Take(ReadOnlyMemory<byte> bytes)
        {
            if (IsClosed) return false;
            foreach (var b in bytes.Span) _arrived.Enqueue(b);
            Wake();
            return true;
        }

        /// <summary>Breaks this end of the connection.</summary>
        public void Break(bool losesWhatArrived)
        {
            if (losesWhatArrived) IsClosed = true;
            else _ended = true;
            Wake();
        }

        public void Abort()
        {
            if (Process.IsDead || IsClosed) return;
            IsClosed = true;
            foreach (var write in network.SlowWrites.Where(w => w.By == this).ToArray()) network.Complete(write);
            Other._ended = true;
            Wake();
            Other.Wake();
            network.RemoveClosed();
        }

        public void Dispose() => Abort();

        private int Read(Span<byte> buffer)
        {
            var count = Math.Min(buffer.Length, _arrived.Count);
            for (var i = 0; i < count; i++) buffer[i] = _arrived.Dequeue();
            return count;
        }

        private void Wake()
        {
            if (_reader is null || _isWakePosted || !IsClosed && _arrived.Count == 0 && !_ended) return;
            _isWakePosted = true;
            network.Post(Process, Answer);
        }

        private void Answer()
        {
            var (buffer, done) = _reader!.Value;
            (_reader, _isWakePosted) = (null, false);
            if (IsClosed) done.SetException(new IOException("the connection broke"));
            else done.SetResult(Read(buffer.Span));
        }
    }

    private bool Chance(int oneIn) => world.Chance(oneIn);
}
