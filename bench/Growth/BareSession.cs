using System.Net;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Bench.Growth;

/// <summary>A ZooKeeper session without timers, queues or a task for each request, so that it takes little of the cores
/// that it shares with the servers. It sends no pings, and lives for 40 s after its last request.</summary>
internal sealed class BareSession : IDisposable
{
    private const int TimeoutMs = 40_000, MaxReplyBytes = 100 << 20, BufferBytes = 4096;

    private static readonly AclRecord[] Open = AclRecord.Of(AclList.Open);

    private readonly FrameBuffer _requests = new();
    private ConnectResponse _session = new() { Password = Blob.Wrap(new byte[16]) };
    private IConnection? _connection;
    private FrameReader? _replies;
    private int _xid;

    /// <summary>The newest zxid that a server has shown.</summary>
    public long Zxid { get; private set; }

    /// <summary>Opens the session, or continues it at another server.</summary>
    /// <exception cref="IOException">The server doesn't serve.</exception>
    public async Task ConnectAsync(string address, CancellationToken cancellation)
    {
        Dispose();
        var server = IPEndPoint.Parse(address);
        _connection = await TcpNetwork.Instance.ConnectAsync($"{server.Address}", server.Port, cancellation);
        _replies = new(_connection, MaxReplyBytes, BufferBytes);
        _requests.Begin();
        new JuteWriter(_requests).Write(new ConnectRequest
        {
            LastZxidSeen = Zxid,
            TimeOutMs = TimeoutMs,
            SessionId = _session.SessionId,
            Password = _session.Password,
        });
        _requests.End();
        await SendAsync();
        if (!await _replies.ReadAsync() || !_replies.TryRead(out var frame)) throw Closed();
        _session = new JuteReader(frame.Span).Read<ConnectResponse>();
        if (_session.TimeOutMs <= 0) throw new InvalidOperationException("a session has expired");
    }

    /// <summary>Adds a request, which the next <see cref="ExchangeAsync"/> sends.</summary>
    public void Add<T>(Opcode opcode, in T body) where T : struct, IRecord
    {
        _requests.Begin();
        var writer = new JuteWriter(_requests);
        writer.Int(opcode == Opcode.SetWatches ? SpecialXid.SetWatches : ++_xid);
        writer.Int((int)opcode);
        writer.Write(body);
        _requests.End();
    }

    public void AddCreate(string path, Blob data = default) =>
        Add(Opcode.Create, new CreateRecord { Path = path, Data = data, Acl = Open });

    /// <summary>Sends the requests, waits for at least so many replies and watch events, and returns how many have
    /// come. A reply with an error ends the trial.</summary>
    /// <param name="count">The number to wait for.</param>
    /// <param name="read">Gets what follows the header of each.</param>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async ValueTask<int> ExchangeAsync(int count, Action<ReadOnlyMemory<byte>>? read = null)
    {
        const int HeaderBytes = 16;
        await SendAsync();
        var received = 0;
        while (received < count)
        {
            if (!await _replies!.ReadAsync()) throw Closed();
            for (; _replies.TryRead(out var frame); received++)
            {
                var header = new JuteReader(frame.Span).Read<ReplyHeader>();
                if (header.Error != 0) throw new InvalidOperationException($"a server said {(ErrorCode)header.Error}");
                Zxid = Math.Max(Zxid, header.Zxid);
                read?.Invoke(frame[HeaderBytes..]);
            }
        }
        return received;
    }

    /// <summary>Closes the connection, which also ends a wait for replies. The session stays open.</summary>
    public void Dispose()
    {
        _connection?.Dispose();
        _requests.Dispose();
    }

    private static IOException Closed() => new("the server has closed the connection");

    private async ValueTask SendAsync()
    {
        if (_requests.Length > 0) await _connection!.WriteAsync(_requests.Written, default);
        _requests.Dispose();
    }
}
