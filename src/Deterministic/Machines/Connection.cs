using System.Net;
using Reference.Deterministic.Scheduling;
using Reference.Hosting;

namespace Reference.Deterministic.Machines;

/// <summary>Simulates one end of a TCP connection. Bytes arrive in order, but a write may arrive in two parts. Buffers
/// have no limit.</summary>
internal sealed class Connection(Network network, int machine, Process process, IPEndPoint remote) : IConnection
{
    private const int SplitOneIn = 16, MaxWriteUs = 1500;

    private readonly Queue<ReadOnlyMemory<byte>> _inFlight = [], _arrived = [];     // an empty packet ends the stream
    private readonly Signal _changed = new(process);
    private ReadOnlyMemory<byte> _unread;
    private bool _isBroken, _isDead;

    public int Machine => machine;

    public IPEndPoint Remote => remote;

    /// <summary>Whether this end has opened the connection.</summary>
    public bool IsDialer { get; init; }

    /// <summary>The other end of the connection.</summary>
    public Connection Peer { get; set; } = null!;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!_isBroken && _unread.IsEmpty && _arrived.Count == 0) await _changed.WaitAsync(cancellation);
        if (_isBroken) throw Broken();
        var total = 0;
        while (total < buffer.Length && HasUnread())
        {
            var count = Math.Min(_unread.Length, buffer.Length - total);
            _unread[..count].CopyTo(buffer[total..]);
            (_unread, total) = (_unread[count..], total + count);
        }
        return total;
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        network.SlowWriteOneIn > 0 && process.Scheduler.Random.Next(network.SlowWriteOneIn) == 0
            ? WriteLater(bytes)
            : Write(bytes);

    private async ValueTask WriteLater(ReadOnlyMemory<byte> bytes)
    {
        await process.Await(new(Cause.Packet, Peer.Machine, machine), 0, process.Scheduler.Random.Next(MaxWriteUs));
        await Write(bytes);
    }

    private ValueTask Write(ReadOnlyMemory<byte> bytes)
    {
        if (_isBroken) return ValueTask.FromException(Broken());
        var (copy, random) = (bytes.ToArray(), process.Scheduler.Random);
        network.Sent(machine, copy);
        var split = random.Next(SplitOneIn) == 0 ? random.Next(copy.Length) : 0;
        if (split > 0) Send(copy.AsMemory(0, split));
        if (split < copy.Length) Send(copy.AsMemory(split));
        return ValueTask.CompletedTask;
    }

    public void KeepAlive(int seconds) => process.Scheduler.After(seconds * 1_000_000L, () =>
    {
        if (_isBroken || _isDead) return;
        network.Transmit(machine, Peer.Machine, Peer.ResetIfBroken);
        KeepAlive(seconds);
    });

    public void Abort()
    {
        if (!_isBroken) SendReset();
        Break();
    }

    public void Dispose()
    {
        if (!_isBroken) Send(default);
        Break();
    }

    /// <summary>Closes this end of the connection without notifying the other end.</summary>
    public void Break()
    {
        if (!_isBroken) network.Forget(this);
        _isBroken = true;
        _changed.Raise();
    }

    /// <summary>From now on, silently drops everything that either end sends.</summary>
    public void Deaden() => _isDead = Peer._isDead = true;

    private bool HasUnread()
    {
        if (_unread.IsEmpty && _arrived.TryPeek(out var next) && !next.IsEmpty) _unread = _arrived.Dequeue();
        return !_unread.IsEmpty;
    }

    private void Send(ReadOnlyMemory<byte> packet)
    {
        if (_isDead) return;
        Peer._inFlight.Enqueue(packet);
        network.Transmit(machine, Peer.Machine, Peer.ReceiveOldest);
    }

    private void SendReset()
    {
        if (!_isDead) network.Transmit(machine, Peer.Machine, Peer.Break);
    }

    private void ReceiveOldest()
    {
        _arrived.Enqueue(_inFlight.Dequeue());
        _changed.Raise();
        ResetIfBroken();
    }

    private void ResetIfBroken()
    {
        if (_isBroken) SendReset();
    }

    private IOException Broken() => new($"the connection with {remote} broke");
}
