using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>A ZooKeeper client's connection to one server. This class sends the client's requests, and matches the
/// server's replies to those requests.</summary>
/// <remarks>The client's loop reads replies, and any thread may send requests. So a thread must hold the client's lock
/// to send a request or to match a reply.</remarks>
public sealed class ServerLink : IDisposable
{
    private readonly IConnection _connection;
    private readonly IClock _clock;
    private readonly Queue<Call> _inFlight = new();
    private readonly Queue<Call> _auths = new();
    private readonly object _gate;
    private int _xid;
    private long _lastSentMs, _lastHeardMs;

    /// <param name="connection">The connection. This object disposes it.</param>
    /// <param name="clock">The client's clock.</param>
    /// <param name="maxFrameBytes">The largest frame that the client accepts, in bytes.</param>
    /// <param name="gate">The client's lock.</param>
    public ServerLink(IConnection connection, IClock clock, int maxFrameBytes, object gate)
    {
        (_connection, _clock, _gate) = (connection, clock, gate);
        Reader = new FrameReader(connection, maxFrameBytes) { PartArrived = () => LastHeardMs = clock.NowMs };
        Frames = new FrameWriter(connection, _ => connection.Abort());      // the next read reports the failure
        OpenedMs = _lastSentMs = _lastHeardMs = clock.NowMs;
    }

    public FrameReader Reader { get; }

    public FrameWriter Frames { get; }

    /// <summary>The server's address, for log messages.</summary>
    public string Server => _connection.Remote.ToString();

    /// <summary>The time when the client last sent something to the server, in milliseconds of the client's
    /// clock.</summary>
    public long LastSentMs => Volatile.Read(ref _lastSentMs);

    /// <summary>The time when the client last received something from the server, in milliseconds of the client's
    /// clock.</summary>
    public long LastHeardMs
    {
        get => Volatile.Read(ref _lastHeardMs);
        set => Volatile.Write(ref _lastHeardMs, value);
    }

    /// <summary>The time when the connection was opened, in milliseconds of the client's clock.</summary>
    internal long OpenedMs { get; }

    /// <summary>Whether all requests have their replies.</summary>
    internal bool IsIdle => _inFlight.Count == 0;

    /// <summary>Whether a flush is scheduled. The flush will send all requests that are in the output buffer.</summary>
    public bool IsFlushScheduled { get; set; }

    /// <summary>Gives a request its xid, and adds the request to the output buffer. The next flush sends the buffer to
    /// the server.</summary>
    public void Send(Call call)
    {
        AssertLocked();
        if (call.Opcode == Opcode.Auth)
        {
            call.Xid = SpecialXid.Auth;
            _auths.Enqueue(call);
        }
        else
        {
            call.Xid = _xid = _xid == int.MaxValue ? 1 : _xid + 1;
            _inFlight.Enqueue(call);
        }

        call.Write(Frames);
        Volatile.Write(ref _lastSentMs, _clock.NowMs);
    }

    /// <summary>Adds a special request, such as a ping, to the output buffer. ZooKeeper's protocol reserves a fixed
    /// <paramref name="xid"/> for each kind of special request.</summary>
    public void Send<T>(int xid, Opcode opcode, in T body) where T : struct, IRecord
    {
        AssertLocked();
        Frames.Begin();
        var writer = new JuteWriter(Frames);
        writer.Write(new RequestHeader { Xid = xid, Type = (int)opcode });
        writer.Write(body);
        Frames.End();
        Volatile.Write(ref _lastSentMs, _clock.NowMs);
    }

    public void Ping() => Send(SpecialXid.Ping, Opcode.Ping, default(EmptyRecord));

    /// <summary>Returns the request that a reply with this xid belongs to, and removes it from the waiting
    /// requests.</summary>
    /// <exception cref="MalformedFrameException">The reply doesn't belong to the oldest request.</exception>
    public Call Take(int xid)
    {
        AssertLocked();
        if (!_inFlight.TryPeek(out var call))
            throw new MalformedFrameException($"a reply with xid {xid}, but no request waits for a reply");
        if (call.Xid != xid)
            throw new MalformedFrameException($"a reply with xid {xid}, but the next reply should have xid {call.Xid}");
        return _inFlight.Dequeue();
    }

    /// <summary>Returns the oldest authentication request that has no reply yet, and removes it from the waiting
    /// requests. Returns null if no authentication request is waiting.</summary>
    public Call? TakeAuth()
    {
        AssertLocked();
        return _auths.TryDequeue(out var call) ? call : null;
    }

    /// <summary>Removes and returns all requests that have no reply yet.</summary>
    public IReadOnlyCollection<Call> TakeAll()
    {
        AssertLocked();
        Call[] all = [.. _auths, .. _inFlight];
        _auths.Clear();
        _inFlight.Clear();
        return all;
    }

    /// <summary>Whether the client, and not the server, has closed the connection.</summary>
    internal bool IsAborted { get; private set; }

    /// <summary>Closes the connection immediately.</summary>
    public void Abort()
    {
        IsAborted = true;
        _connection.Abort();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _connection.Dispose();
        Reader.Dispose();
    }

    private void AssertLocked()
    {
        if (!Monitor.IsEntered(_gate)) throw new InvalidOperationException("the caller must hold the client's lock");
    }
}
