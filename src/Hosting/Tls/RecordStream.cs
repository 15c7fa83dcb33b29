using System.Buffers;
using System.Runtime.CompilerServices;

namespace Reference.Hosting.Tls;

/// <summary>Carries the encrypted records of an <see cref="System.Net.Security.SslStream"/> over a
/// connection.</summary>
/// <remarks>That class reads and writes one record of 16 KB at a time, and a system call for each would cost as much as
/// its encryption. So this stream gathers records before it sends them, and reads ahead while a peer sends much. It
/// keeps neither buffer once that is empty.</remarks>
internal sealed class RecordStream(IConnection connection) : Stream
{
    /// <summary>The size of both buffers.</summary>
    private const int BufferBytes = 256 * 1024;

    /// <summary>So many bytes make 15 whole records, which fit into the buffer with their headers.</summary>
    public const int GatherBytes = 15 * 16 * 1024;

    private byte[]? _gathered, _ahead;
    private int _gatheredCount, _aheadStart, _aheadEnd;
    private bool _isShakingHands = true, _expectsMore;

    /// <summary>How many threads may be inside the SslStream. Negative once none may enter.</summary>
    private int _users;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public void EndHandshake() => _isShakingHands = false;

    /// <summary>Precedes each read and write of the SslStream. <see cref="Leave"/> follows, even if this
    /// throws.</summary>
    public void Enter() => ObjectDisposedException.ThrowIf(Interlocked.Increment(ref _users) < 0, this);

    public void Leave() => Interlocked.Decrement(ref _users);

    /// <summary>Keeps all reads and writes out for good, unless one is at work. SslStream guards those against each
    /// other, but not against its shutdown.</summary>
    public bool TryLockOut() => Interlocked.CompareExchange(ref _users, int.MinValue / 2, 0) == 0;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation = default)
    {
        if (buffer.IsEmpty) return new(0);      // SslStream asks so before each record, which would cost a system call
        if (_ahead is not null) return new(TakeAhead(buffer.Span));
        return _isShakingHands ? new(ReadOnPoolAsync(buffer, cancellation)) : ReceiveAsync(buffer, cancellation);
    }

    /// <summary>Gathers a record, which <see cref="SendGatheredAsync"/> then sends.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        var needed = _gatheredCount + buffer.Length;
        if (_gathered is null || needed > _gathered.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(_gathered is null ? needed : Math.Max(2 * needed, BufferBytes));
            _gathered.AsSpan(0, _gatheredCount).CopyTo(larger);
            if (_gathered is not null) ArrayPool<byte>.Shared.Return(_gathered);
            _gathered = larger;
        }
        buffer.CopyTo(_gathered.AsSpan(_gatheredCount));
        _gatheredCount = needed;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendGatheredAsync(CancellationToken cancellation)
    {
        if (_gathered is not { } records) return;
        var count = _gatheredCount;
        (_gathered, _gatheredCount) = (null, 0);
        await connection.WriteAsync(records.AsMemory(0, count), cancellation).ConfigureAwait(false);
        ArrayPool<byte>.Shared.Return(records);
    }

    /// <summary>During the handshake, records wait until it reads or ends, so that the last ones can be
    /// replaced.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellation = default)
    {
        if (!_isShakingHands) return connection.WriteAsync(buffer, cancellation);
        Write(buffer.Span);
        return default;
    }

    public void ReplaceGathered(ReadOnlySpan<byte> record)
    {
        _gatheredCount = 0;
        Write(record);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override Task FlushAsync(CancellationToken cancellation) => Task.CompletedTask;

    public override void Flush()
    {
        // Sending may have to wait, so only SendGatheredAsync does it.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>A read can end on the thread that serves all sockets, which a handshake would occupy for
    /// milliseconds.</summary>
    private async Task<int> ReadOnPoolAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        await SendGatheredAsync(cancellation).ConfigureAwait(false);
        var count = await connection.ReadAsync(buffer, cancellation).ConfigureAwait(false);
        await Task.Yield();
        return count;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var ahead = _expectsMore ? ArrayPool<byte>.Shared.Rent(BufferBytes) : null;
        var target = ahead is null ? buffer : ahead;
        int count;
        Leave();
        try
        {
            count = await connection.ReadAsync(target, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Enter();
        }
        _expectsMore = count == target.Length;
        if (ahead is null) return count;
        (_ahead, _aheadStart, _aheadEnd) = (ahead, 0, count);
        return TakeAhead(buffer.Span);
    }

    private int TakeAhead(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _aheadEnd - _aheadStart);
        _ahead.AsSpan(_aheadStart, count).CopyTo(buffer);
        _aheadStart += count;
        if (_aheadStart < _aheadEnd) return count;
        ArrayPool<byte>.Shared.Return(_ahead!);
        _ahead = null;
        return count;
    }
}
