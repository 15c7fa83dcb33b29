using System.Buffers;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>A client's request that waits for a connection to a server, or for the server's reply.</summary>
public abstract class Call(Opcode opcode, string? path)
{
    public Opcode Opcode { get; } = opcode;

    /// <summary>The znode path as the application specified it. Error messages show this path.</summary>
    public string? Path { get; } = path;

    /// <summary>The number that identifies the request on its connection.</summary>
    public int Xid { get; set; }

    /// <summary>If the client has found no server by this time, the request fails. The time is in milliseconds of the
    /// client's clock.</summary>
    public long DeadlineMs { get; set; }

    /// <summary>The length of the request's frame in bytes. The first use encodes the request to measure it.</summary>
    internal virtual int Size => 0;

    public abstract void Write(FrameWriter frames);

    /// <summary>Completes the request with the server's reply, which contains either an error or the result.</summary>
    /// <exception cref="MalformedFrameException">The reply's body can't be read. The request then fails with
    /// ConnectionLoss.</exception>
    public abstract void Complete(ZooKeeperError error, ref JuteReader reader);

    /// <summary>Completes the request with a reply that contains no data.</summary>
    public void Complete(ZooKeeperError error)
    {
        var nothing = new JuteReader([]);
        Complete(error, ref nothing);
    }

    /// <summary>Completes the request with an error.</summary>
    public abstract void Fail(ZooKeeperError error);
}

/// <summary>Reads the result of a request from the server's reply.</summary>
public delegate TResult ReadReply<out TResult>(ref JuteReader reader);

/// <inheritdoc cref="Call"/>
/// <remarks>The client's loop calls <paramref name="onReply"/> before the caller gets its result, so that watches are
/// registered in time.</remarks>
public sealed class Call<TRequest, TResult>(Opcode opcode, string? path, TRequest request, ReadReply<TResult> read,
    Action<ZooKeeperError>? onReply) : Call(opcode, path)
    where TRequest : struct, IRecord
{
    private readonly TaskCompletionSource<TResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _size;

    public Task<TResult> Result => _result.Task;

    internal override int Size
    {
        get
        {
            if (_size > 0) return _size;
            var bytes = new ArrayBufferWriter<byte>();
            Encode(bytes);
            return _size = bytes.WrittenCount;
        }
    }

    public override void Write(FrameWriter frames)
    {
        frames.Begin();
        Encode(frames);
        frames.End();
    }

    public override void Complete(ZooKeeperError error, ref JuteReader reader)
    {
        onReply?.Invoke(error);
        if (error != ZooKeeperError.Ok)
        {
            Fail(error);
            return;
        }

        try
        {
            _result.TrySetResult(read(ref reader));
        }
        catch (ZooKeeperException e)
        {
            _result.TrySetException(e);
        }
        catch (MalformedFrameException)
        {
            Fail(ZooKeeperError.ConnectionLoss);
            throw;
        }
    }

    public override void Fail(ZooKeeperError error) =>
        _result.TrySetException(new ZooKeeperException(error, Opcode.ToString(), Path));

    private void Encode(IBufferWriter<byte> bytes)
    {
        var writer = new JuteWriter(bytes);
        writer.Write(new RequestHeader { Xid = Xid, Type = (int)Opcode });
        writer.Write(request);
    }
}
