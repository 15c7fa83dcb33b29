using MessagePack;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Origins;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Wire.Peers;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>Receives the messages from other servers, and is told when a connection to another server ends.</summary>
public interface ILinkEvents
{
    /// <summary>Called for each message that arrives from another server.</summary>
    void Received(PeerLink link, object message);

    /// <summary>Called when the connection to another server has ended.</summary>
    void Ended(PeerLink link, string why);

    /// <summary>Called after one or more messages have arrived. The receiver can now handle all these messages
    /// together.</summary>
    void Wake();

    /// <summary>Waits until the server's event loop can take more messages.</summary>
    ValueTask RoomAsync();

    /// <summary>Throws an exception if the calling code doesn't run on the server's event loop.</summary>
    void AssertInside();
}

/// <summary>Tells the event loop that data is still arriving on a link, because heartbeats wait behind it.
/// </summary>
/// <param name="IsOfService">Whether the data is a message of the service, such as a forwarded write.</param>
internal sealed record LinkMoves(bool IsOfService);

/// <summary>Tells the event loop that the other server is receiving a long message from this one.</summary>
internal sealed record LinkDrains;

/// <summary>
/// A connection to another server of the ensemble. It carries the messages of ZAB and of the coordination service in
/// the order in which they were sent. A snapshot is sent in several frames.
/// </summary>
/// <remarks>
/// Only the server's event loop sends messages, so they leave in the order in which the protocol created them. The
/// first byte of each frame is its kind. Kind 1 is a message of ZAB, and kind 2 is a message of the service. Kind 3 is
/// a part of a snapshot. Kind 4 ends a snapshot, and contains its zxid and any members. Kind 5 is a heartbeat. It has a
/// second byte if a part of a frame has arrived since the last one, and older releases ignore that byte. Kind 6 has
/// the members in the sender's config file, and kind 7 its <see cref="Origins.Origin"/>.
/// </remarks>
public sealed class PeerLink(
    NodeId peer, IConnection connection, FrameReader reader, ILinkEvents events, ILogger logger)
{
    /// <summary>The largest snapshot of a user's state machine, which gets it as one array.</summary>
    internal const int MaxSnapshotBytes = 2000 << 20;

    /// <summary>A larger snapshot of znodes stays in its parts.</summary>
    private const int MaxWholeBytes = 1 << 30;

    /// <summary>The limit on the number of bytes that are queued for sending to another server. If the queue exceeds
    /// the limit, this server closes the connection. The history up to NEWLEADER doesn't count, because it is queued at
    /// once, and would be again on the next connection.</summary>
    private const long MaxQueuedBytes = 256L << 20;

    private const byte Broadcast = 1, Service = 2, SnapshotChunk = 3, SnapshotEnd = 4, Beat = 5, ConfigFile = 6;
    private const byte OriginChange = 7;
    private const int ChecksPerLimit = 4, MessageOverhead = 16, MaxChunkBytes = 1 << 20;

    private readonly Gate _gate = new();
    private readonly List<byte[]> _snapshot = [];
    private readonly PayloadStore _payloads = new();
    private long _snapshotBytes, _bytesBehindSnapshot, _historyBytes;
    private FrameWriter? _writer;
    private List<object>? _behindSnapshot;
    private string? _closeReason;
    private Task _ping = Task.CompletedTask;
    private bool _hasSent;
    private volatile bool _hasReceived, _hasReceivedPart, _isReportDue;

    public NodeId Peer { get; } = peer;

    /// <summary>The version of the protocol that the two servers have agreed on.</summary>
    internal int Version { get; init; } = Hello.Own.Lowest;

    /// <summary>Whether the service is a user's state machine. Its only message is a transaction for the leader to
    /// propose, as a <see cref="Payload"/>.</summary>
    internal bool HostsMachine { get; init; }

    /// <summary>Whether both ends of this link support reconfig.</summary>
    internal bool AllowsChanges { get; init; }

    /// <inheritdoc cref="Lineage.ReadsFiles"/>
    internal bool ReadsFiles { get; init; }

    /// <summary>The origin in the peer's greeting, or null if one end of this link doesn't know origins.</summary>
    internal Origin? Origin { get; init; }

    private FrameWriter Writer => _writer ??= new(connection, e => Close(e.Message));

    /// <summary>Queues a message for the server at the other end of this link. The method <see cref="Flush"/> sends the
    /// queued messages.</summary>
    public void Send(object message)
    {
        events.AssertInside();
        if (message is Propose { Txn.Members: { } members } && !CanCarry(members)) return;
        if (Origin is null && message is Origin) return;
        if (message is NewLeader) _historyBytes = long.MaxValue;
        if (!AllowsChanges) message = WithoutChanges(message);
        using (_gate.Enter())
        {
            if (_behindSnapshot is null) Encode(message);
            else
            {
                _behindSnapshot.Add(message);
                _bytesBehindSnapshot += MessageOverhead + ((message as Propose)?.Txn.Bytes.Length ?? 0);
            }
        }
    }

    /// <summary>Sends a snapshot in the background. Messages that are sent meanwhile wait until the snapshot is
    /// complete.</summary>
    public void SendSnapshot(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts) => SendSnapshot(zxid, parts, null);

    internal void SendSnapshot(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts, MemberConfig? members)
    {
        events.AssertInside();
        if (!CanCarry(members)) return;
        using (_gate.Enter())
        {
            if (_behindSnapshot is null) (_behindSnapshot, _bytesBehindSnapshot) = ([], 0);
            else throw new InvalidOperationException("the link is still sending another snapshot");
        }
        _ = StreamOrCloseAsync(zxid, parts, members);
    }

    /// <summary>Sends the queued messages.</summary>
    public void Flush()
    {
        events.AssertInside();
        long queued;
        using (_gate.Enter())
        {
            if (_behindSnapshot is null) Writer.Flush();
            queued = _behindSnapshot is null ? Writer.UnsentBytes : _bytesBehindSnapshot;
        }
        _historyBytes = Math.Min(_historyBytes, queued);
        if (queued - _historyBytes > MaxQueuedBytes) Close($"{queued} bytes wait for the other server to read them");
    }

    /// <summary>Closes the connection to the other server. If this method is called several times, only the first
    /// reason is reported.</summary>
    public void Close(string why)
    {
        Interlocked.CompareExchange(ref _closeReason, why, null);
        connection.Abort();
    }

    /// <summary>Receives messages from the other server until the connection ends.</summary>
    public async Task RunAsync()
    {
        reader.PartArrived = NotePart;
        try
        {
            while (await reader.ReadAsync().ConfigureAwait(false))
            {
                _hasReceived = true;
                while (reader.TryRead(out var frame)) Take(frame);
                events.Wake();
                await events.RoomAsync().ConfigureAwait(false);
            }
            Close("the other server closed the link");
        }
        catch (MalformedFrameException e)
        {
            logger.LogWarning("link to server {Peer} closed: {Reason}", Peer, e.Message);
            Close(e.Message);
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            logger.LogWarning("link to server {Peer} closed: a frame can't be read: {Reason}", Peer, e.Message);
            Close(e.Message);
        }
        catch (IOException e)
        {
            Close(e.Message);
        }
        catch (Exception e)
        {
            Fail(e);
        }
        reader.Dispose();
        events.Ended(this, _closeReason!);
    }

    /// <summary>
    /// Sends heartbeats, and closes the link if nothing arrives in time. The timeout runs only while our event loop
    /// responds, because a long step may block the thread that reads the link. But a loop that hangs for
    /// <c>initLimit</c> loses its links, or else the peers would count on its vote for ever.
    /// </summary>
    [Rule("ZAB-LINK-2"), Rule("ZAB-LINK-5")]
    internal async Task WatchAsync(IClock clock, long limitMs, Func<Task> pingLoop, Func<bool> loopHangs,
        CancellationToken ended)
    {
        for (var silent = 0; silent < ChecksPerLimit;)
        {
            if (!await clock.TryDelay(Math.Max(1, limitMs / ChecksPerLimit), ended).ConfigureAwait(false)) return;
            SendBeatIfDue();
            _isReportDue = true;
            if (_hasReceived) (_hasReceived, silent) = (false, 0);
            else if (_ping.IsCompleted) silent++;
            if (loopHangs())
            {
                logger.LogWarning("link to server {Peer} closed: the event loop has hung for initLimit", Peer);
                Close("this server's event loop has hung for initLimit");
                return;
            }
            if (_ping.IsCompleted) _ping = PingAsync();
        }
        Close($"nothing has arrived for {limitMs} ms (syncLimit)");

        // Yield first: an idle event loop would run on this thread, and hold up the heartbeats.
        async Task PingAsync()
        {
            await Task.Yield();
            await Task.WhenAny([pingLoop()]).ConfigureAwait(false);
        }
    }

    private void NotePart()
    {
        _hasReceivedPart = true;
        NoteProgress(isOfService: reader.Buffered.Span is [_, _, _, _, Service, ..]);
    }

    /// <summary>Counts data as a sign of life, and tells the loop of it at most once between two checks.</summary>
    [Rule("ZAB-LINK-2"), Rule("ZAB-LINK-3")]
    private void NoteProgress(bool isOfService = false)
    {
        _hasReceived = true;
        if (!_isReportDue) return;
        _isReportDue = false;
        events.Received(this, new LinkMoves(isOfService));
        events.Wake();
    }

    /// <summary>Closes a link that was opened before a change, if the other server can't follow that.</summary>
    [Rule("ZAB-RECONF-10")]
    private bool CanCarry(MemberConfig? members)
    {
        if (members is null || AllowsChanges) return true;
        Close("the members have changed, and the other server can't follow that");
        return false;
    }

    /// <summary>Rewrites a message for a peer that doesn't support reconfig. A forwarded <c>reconfig</c> becomes a
    /// request that the peer refuses as unimplemented, so the client still gets its responses in order.</summary>
    private static object WithoutChanges(object message) => message switch
    {
        Notification { Members: not null } m => m with { Members = null },
        Coordination.Forward { Request: Coordination.ReconfigRequest } m =>
            m with { Request = new Coordination.MultiRequest([new Coordination.SyncRequest("/")]) },
        _ => message,
    };

    private void SendBeatIfDue()
    {
        using (_gate.Enter())
        {
            if (!_hasSent || _hasReceivedPart)
            {
                Writer.Begin();
                Writer.WriteRaw(_hasReceivedPart ? [Beat, 1] : [Beat]);
                _hasReceivedPart = false;
                Writer.End();
            }
            Writer.Flush();     // A long step of the loop may not have flushed its messages yet.
            _hasSent = false;
        }
    }

    private void Take(ReadOnlyMemory<byte> frame)
    {
        if (frame.IsEmpty) throw new MalformedFrameException("an empty frame");
        var kind = frame.Span[0];
        var content = new MessagePackReader(frame[1..]);
        switch (kind)
        {
            case Broadcast:
                var message = ZabCodec.Read(ref content, _payloads);
                events.Received(this, message);
                if (_isReportDue && message is Propose) NoteProgress();
                break;
            case Service:
                object request = HostsMachine ? content.ReadPayload() : ServiceMessageCodec.Read(ref content);
                events.Received(this, request);
                if (_isReportDue && request is Coordination.Forward or Payload) NoteProgress(isOfService: true);
                break;
            case SnapshotChunk:
                if (HostsMachine && _snapshotBytes + frame.Length > MaxSnapshotBytes)
                    throw new MalformedFrameException($"the snapshot has more than {MaxSnapshotBytes} bytes");
                _snapshot.Add(frame[1..].ToArray());
                _snapshotBytes += frame.Length - 1;
                NoteProgress();
                break;
            case SnapshotEnd:
                var (zxid, members) = (content.ReadZxid(), content.End ? null : MemberConfigCodec.Read(ref content));
                events.Received(this, new Snap(zxid, new(TakeSnapshot()) { Members = members }));
                break;
            case ConfigFile when ReadsFiles:
                events.Received(this, MemberConfigCodec.Read(ref content));
                break;
            case OriginChange when Origin is not null:
                events.Received(this, Origin.Read(ref content));
                break;
            case Beat:
                if (!content.End) events.Received(this, new LinkDrains());
                break;
            default:
                throw new MalformedFrameException($"a frame of the unknown kind {kind}");
        }
    }

    private ReadOnlyMemory<byte> TakeSnapshot()
    {
        var content = SplitSnapshot.Of(_snapshot, HostsMachine ? MaxSnapshotBytes : MaxWholeBytes);
        _snapshot.Clear();
        _snapshotBytes = 0;
        return content;
    }

    private void Encode(object message)
    {
        _hasSent = true;
        Writer.Begin();
        Writer.WriteRaw([message switch
        {
            Message => Broadcast,
            MemberConfig => ConfigFile,
            Origins.Origin => OriginChange,
            _ => Service,
        }]);
        var content = new MessagePackWriter(Writer);
        if (message is Message broadcast) ZabCodec.Write(ref content, broadcast);
        else if (message is MemberConfig file) MemberConfigCodec.Write(ref content, file);
        else if (message is Origin origin) origin.Write(ref content);
        else if (message is Payload transaction) content.Write(transaction);
        else ServiceMessageCodec.Write(ref content, (Coordination.Message)message);
        content.Flush();
        Writer.End();
    }

    /// <summary>Closes the link after a bug. Otherwise it would stay open and carry nothing.</summary>
    private void Fail(Exception e)
    {
        logger.LogError(e, "link to server {Peer} closed because of a bug in this server", Peer);
        Close(e.Message);
    }

    private async Task StreamOrCloseAsync(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts, MemberConfig? members)
    {
        try
        {
            await StreamAsync(zxid, parts, members).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    /// <summary>A part has all sessions, or a whole znode, whose data and ACL may each have filled a
    /// proposal.</summary>
    [Rule("ZAB-LINK-4")]
    private static IEnumerable<ReadOnlyMemory<byte>> ChunksOf(ReadOnlyMemory<byte> part)
    {
        for (; part.Length > MaxChunkBytes; part = part[MaxChunkBytes..]) yield return part[..MaxChunkBytes];
        yield return part;
    }

    private async Task StreamAsync(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts, MemberConfig? members)
    {
        foreach (var part in parts.SelectMany(ChunksOf))
        {
            using (_gate.Enter())
            {
                Writer.Begin();
                Writer.WriteRaw([SnapshotChunk]);
                Writer.WriteRaw(part.Span);
                Writer.End();
                Writer.Flush();
            }
            await Task.Yield();
            await Writer.DrainedAsync().ConfigureAwait(false);
            if (_closeReason is not null) return;
        }

        using (_gate.Enter())
        {
            Writer.Begin();
            Writer.WriteRaw([SnapshotEnd]);
            var content = new MessagePackWriter(Writer);
            content.Write(zxid);
            if (members is not null) MemberConfigCodec.Write(ref content, members);
            content.Flush();
            Writer.End();
            foreach (var message in _behindSnapshot!) Encode(message);
            _behindSnapshot = null;
            Writer.Flush();
        }
    }
}
