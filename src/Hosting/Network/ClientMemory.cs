using Microsoft.Extensions.Logging;

namespace Reference.Hosting;

/// <summary>Limits the memory that a server uses for its clients. The limit covers requests that are still arriving,
/// and responses that clients haven't read yet.</summary>
/// <remarks>A response with records may take a quarter of the memory that is left, so a few slow clients can't take all
/// of it. When memory is short, the process closes connections, and begins with the clients that have been silent for
/// longest.</remarks>
/// <param name="limit">The limit in bytes.</param>
/// <param name="setting">The name of the setting that contains the limit, for log messages.</param>
/// <param name="clock">The clock that measures how long a client has been silent.</param>
/// <param name="log">The log, which names each closed connection and the reason.</param>
public sealed class ClientMemory(long limit, string setting, IClock clock, ILogger log)
{
    /// <summary>How long a client can stall in the middle of a request or response before a server that is low on
    /// memory can disconnect it. If the clients' memory use is already over the limit, the server doesn't wait this
    /// long.</summary>
    private const long MaxSilenceMs = 2000;

    /// <summary>The records in one response may use at most a quarter of the memory that is still free for
    /// clients.</summary>
    private const int ShareDivisor = 4;

    /// <summary>Records for consumers can fill only three quarters of the memory that a server allows for its clients.
    /// The last quarter stays available for replication, and for responses that contain no records.</summary>
    private const int ReserveDivisor = 4;

    private const long ReclaimIntervalMs = 50, RoomIntervalMs = 5;

    private readonly object _gate = new();
    private readonly IClock _clock = clock;
    private readonly HashSet<Client> _clients = [];
    private long _used, _lastReclaimMs = long.MinValue / 2;

    /// <summary>The default memory limit in bytes. It is a quarter of the memory that this process can use, but at most
    /// 256 MB.</summary>
    public static long DefaultLimit { get; } =
        Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, 256L * 1024 * 1024);

    /// <summary>The memory that the requests and responses of all clients use now, in bytes.</summary>
    public long Used => Volatile.Read(ref _used);

    /// <summary>Starts to track the memory that a new client connection uses. The connection's requests and responses
    /// count towards a limit that all clients share.</summary>
    public Client Add(IConnection connection)
    {
        var client = new Client(this, connection);
        lock (_gate) _clients.Add(client);
        return client;
    }

    private bool IsExceeded => Used > limit;

    private int Grant(int wanted, bool isFollower)
    {
        var left = limit - (isFollower ? 0 : limit / ReserveDivisor) - Used;
        if (left <= limit / ReserveDivisor) Reclaim(limit / 2, MaxSilenceMs);
        return left <= 0 ? 0 : (int)Math.Min(wanted, Math.Max(left / ShareDivisor, 1));
    }

    private void Take(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) > limit) Reclaim(limit, minSilenceMs: 0);
    }

    /// <summary>Frees memory by disconnecting clients that have stalled in the middle of a request or response. The
    /// client that has stalled longest goes first. The method stops once memory use is down to <c>target</c>
    /// bytes.</summary>
    [Rule("LIMIT-RESPONSE-3")]
    private void Reclaim(long target, long minSilenceMs)
    {
        List<Client> silent;
        var now = _clock.NowMs;
        lock (_gate)
        {
            if (minSilenceMs > 0 && now - _lastReclaimMs < ReclaimIntervalMs) return;
            _lastReclaimMs = now;
            var unread = _clients.Where(client => client.Held > 0 && now - client.SilentSinceMs >= minSilenceMs);
            silent = [.. unread.OrderBy(client => client.SilentSinceMs)];
        }
        var excess = Used - target;
        foreach (var client in silent)
        {
            if (excess <= 0) return;
            excess -= client.Held;
            if (client.IsAborted) continue;
            log.LogWarning(
                "closed the connection of client {Remote}: it has neither read nor sent anything for {Ms} ms, and all "
                + "clients together use {Used} of the {Limit} bytes of memory that {Setting} allows",
                client.Remote, now - client.SilentSinceMs, Used, limit, setting);
            client.Abort();
        }
    }

    /// <summary>A client's connection, which also keeps track of the memory for the client's requests and
    /// responses.</summary>
    public sealed class Client : IConnection
    {
        /// <summary>The largest number of bytes that the server sends in one write. Longer data is split, so that the
        /// server notices whether a slow client still reads.</summary>
        private const int MaxWriteBytes = 1024 * 1024;

        private const long Never = long.MaxValue;

        private readonly ClientMemory _memory;
        private readonly IConnection _connection;
        private long _held, _partialFrameBytes, _readsSinceMs, _writesSinceMs = Never, _wroteMs;
        private volatile bool _isAborted;

        internal Client(ClientMemory memory, IConnection connection)
        {
            (_memory, _connection) = (memory, connection);
            _readsSinceMs = _wroteMs = memory._clock.NowMs;
        }

        /// <inheritdoc/>
        public System.Net.IPEndPoint Remote => _connection.Remote;

        /// <inheritdoc/>
        public string? CertificateSubject => _connection.CertificateSubject;

        /// <summary>The time when this client last sent or read something.</summary>
        public long LastActiveMs => Math.Max(Volatile.Read(ref _readsSinceMs), Volatile.Read(ref _wroteMs));

        /// <summary>Whether this client has a response that it hasn't read yet.</summary>
        public bool HasUnread => Volatile.Read(ref _writesSinceMs) != Never;

        internal long Held => Volatile.Read(ref _held);

        /// <summary>The time when the server began to wait for this client to send or receive data. The value is
        /// <c>long.MaxValue</c> if the server isn't waiting.</summary>
        internal long SilentSinceMs
        {
            get
            {
                var sends = Volatile.Read(ref _partialFrameBytes) > 0 ? Volatile.Read(ref _readsSinceMs) : Never;
                return Math.Min(sends, Volatile.Read(ref _writesSinceMs));
            }
        }

        internal bool IsAborted => _isAborted;

        /// <summary>Returns how many bytes of records the next response is allowed to contain. Returns 0 if no memory
        /// is left.</summary>
        /// <param name="wanted">The number of bytes that the client asks for.</param>
        /// <param name="isFollower">Whether the client is a follower. Followers may use the memory that is reserved for
        /// them.</param>
        [Rule("LIMIT-RESPONSE-2")]
        public int Grant(int wanted, bool isFollower) => _memory.Grant(wanted, isFollower);

        /// <summary>Counts the bytes of a new response as used memory.</summary>
        public void Take(long bytes)
        {
            Interlocked.Add(ref _held, bytes);
            _memory.Take(bytes);
        }

        /// <summary>Stops counting the bytes of a response as used memory. Called when the response has been sent or
        /// the connection has closed.</summary>
        public void Release(long bytes)
        {
            Interlocked.Add(ref _held, -bytes);
            Interlocked.Add(ref _memory._used, -bytes);
        }

        /// <inheritdoc/>
        [Rule("LIMIT-REQUEST-1")]
        public void SetPartialFrameBytes(long bytes)
        {
            var more = bytes - Interlocked.Exchange(ref _partialFrameBytes, bytes);
            if (more > 0) Take(more);
            else if (more < 0) Release(-more);
        }

        /// <summary>Waits, before a request's buffer grows, until the clients are within the limit again. A closed
        /// connection frees its memory only when its task runs, and a burst of new ones may come first.</summary>
        [Rule("LIMIT-REQUEST-1")]
        internal async ValueTask UntilWithinLimitAsync()
        {
            for (var waitedMs = 0L; _memory.IsExceeded && !_isAborted && waitedMs < MaxSilenceMs;)
            {
                await _memory._clock.Delay(RoomIntervalMs, default).ConfigureAwait(false);
                waitedMs += RoomIntervalMs;
            }
            if (_isAborted) throw new IOException("the connection was closed");
        }

        /// <inheritdoc/>
        public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            Volatile.Write(ref _readsSinceMs, _memory._clock.NowMs);
            return _connection.ReadAsync(buffer, cancellation);
        }

        /// <inheritdoc/>
        public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
            WriteAsync(bytes, null, 0, bytes.Length, cancellation);

        bool IConnection.SendsFiles => _connection.SendsFiles;

        ValueTask IConnection.WriteFileAsync(IFile lent, long offset, int length) =>
            WriteAsync(default, lent, offset, length, default);

        private async ValueTask WriteAsync(
            ReadOnlyMemory<byte> bytes, IFile? lent, long offset, int length, CancellationToken cancellation)
        {
            try
            {
                for (int sent = 0, next; sent < length; sent += next)
                {
                    Volatile.Write(ref _writesSinceMs, _memory._clock.NowMs);
                    next = Math.Min(length - sent, MaxWriteBytes);
                    var writing = lent is null
                        ? _connection.WriteAsync(bytes.Slice(sent, next), cancellation)
                        : _connection.WriteFileAsync(lent, offset + sent, next);
                    await writing.ConfigureAwait(false);
                    Volatile.Write(ref _wroteMs, _memory._clock.NowMs);
                }
            }
            finally
            {
                Volatile.Write(ref _writesSinceMs, Never);
            }
        }

        /// <inheritdoc/>
        public void Abort()
        {
            _isAborted = true;
            _connection.Abort();
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            SetPartialFrameBytes(0);
            lock (_memory._gate) _memory._clients.Remove(this);
            _connection.Dispose();
        }
    }
}
