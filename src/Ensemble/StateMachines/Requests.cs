using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.StateMachines;

/// <summary>A command or a read whose caller waits at this server.</summary>
/// <remarks>Its transaction has big-endian numbers: the kind int8 (1 for a command, 2 for a read), a random int64 for
/// this run of the server, the request's number in that run int64, and then the command.</remarks>
internal sealed class Request
{
    public const int HeaderBytes = 17;
    public const byte CommandKind = 1, ReadKind = 2;

    public Request(long run, long number, ReadOnlySpan<byte> command, Action? read)
    {
        var bytes = new byte[HeaderBytes + command.Length];
        bytes[0] = read is null ? CommandKind : ReadKind;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), run);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(9), number);
        command.CopyTo(bytes.AsSpan(HeaderBytes));
        (Number, Transaction, Read) = (number, new(bytes), read);
    }

    public long Number { get; }

    public Payload Transaction { get; }

    /// <summary>What to run when the transaction is delivered, or null for a command.</summary>
    public Action? Read { get; }

    public TaskCompletionSource<byte[]> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static (long Run, long Number) OriginOf(ReadOnlySpan<byte> transaction) =>
        (BinaryPrimitives.ReadInt64BigEndian(transaction[1..]), BinaryPrimitives.ReadInt64BigEndian(transaction[9..]));
}

/// <summary>The requests that have no result yet. Each is sent to a leader at most once, so none is applied twice, and
/// one that fails before it is sent is never applied. Any thread may use this class.</summary>
internal sealed class Requests
{
    /// <summary>Further requests wait while this many bytes are under way, so a burst can't overflow a link.</summary>
    private const int MaxSentBytes = 8 << 20;

    private readonly object _gate = new();
    private readonly long _run = (long)SecureRandom.Next();
    private readonly Dictionary<long, Request> _waiting = [], _sent = [];
    private long _lastAdded, _lastSent, _sentBytes;
    private bool _isClosed;
    private Exception? _failure;

    /// <exception cref="NoResultException">The server has stopped.</exception>
    public Request Add(ReadOnlySpan<byte> command, Action? read)
    {
        lock (_gate)
        {
            if (_isClosed) throw NoResult(Stopped, isOutcomeUnknown: false);
            var request = new Request(_run, ++_lastAdded, command, read);
            _waiting.Add(request.Number, request);
            return request;
        }
    }

    /// <summary>Returns the oldest request that may be sent, and counts it as sent.</summary>
    public Request? NextToSend()
    {
        lock (_gate)
        {
            while (_lastSent < _lastAdded && _sentBytes < MaxSentBytes)
            {
                if (!_waiting.Remove(++_lastSent, out var request)) continue;
                _sent.Add(request.Number, request);
                _sentBytes += request.Transaction.Bytes.Length;
                return request;
            }
            return null;
        }
    }

    /// <summary>Returns the request of a transaction, if its caller still waits at this server.</summary>
    public Request? Find(ReadOnlySpan<byte> transaction)
    {
        var (run, number) = Request.OriginOf(transaction);
        lock (_gate) return run == _run ? _sent.GetValueOrDefault(number) : null;
    }

    /// <summary>Forgets a request. Returns false if it was still waiting, and so will never be sent.</summary>
    public bool Remove(Request request)
    {
        lock (_gate)
        {
            if (_sent.Remove(request.Number)) _sentBytes -= request.Transaction.Bytes.Length;
            return !_waiting.Remove(request.Number);
        }
    }

    public void Fail(Request request, string why)
    {
        lock (_gate) request.Result.TrySetException(NoResult(why, Remove(request) && request.Read is null));
    }

    public void FailSent(string why)
    {
        lock (_gate)
        {
            foreach (var request in _sent.Values.ToList()) Fail(request, why);
        }
    }

    /// <summary>Fails all requests, and all later ones.</summary>
    /// <param name="failure">The error that has stopped the server, if any.</param>
    public void Close(Exception? failure)
    {
        lock (_gate)
        {
            (_isClosed, _failure) = (true, failure);
            foreach (var request in _sent.Values.Concat(_waiting.Values).ToList()) Fail(request, Stopped);
        }
    }

    private string Stopped => _failure is null ? "the server has stopped" : $"the server failed ({_failure.Message})";

    private NoResultException NoResult(string why, bool isOutcomeUnknown) => new(
        $"{why}. {(isOutcomeUnknown ? "The command may or may not be applied" : "The request has changed nothing")}",
        isOutcomeUnknown, _failure);
}
