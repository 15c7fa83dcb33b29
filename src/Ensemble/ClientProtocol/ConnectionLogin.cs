using System.Collections.Concurrent;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Jute;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>Takes one connection's requests through the <see cref="SessionGate"/>, and writes the responses to its
/// logins.</summary>
/// <remarks>The service answers a login at once, ahead of waiting requests, and clients give logins any xid. So the
/// service sees them all under <see cref="SpecialXid.Auth"/>, while the client's xid and token wait here.</remarks>
internal sealed class ConnectionLogin(SessionGate gate, IConnection connection, AuditLog audit)
{
    /// <summary>The longest frame of a client that has yet to log in, in bytes.</summary>
    public const int MaxFrameBytes = 16_000;

    private const int NonceBytes = 30;

    private readonly ConcurrentQueue<(int Xid, Blob? Token)> _unanswered = new();
    private GateState _state = gate.Start(connection.Remote.Address.ToString(), connection.CertificateSubject);

    public bool IsAdmitted => _state.IsAdmitted;

    /// <summary>What the client has proved, apart from its address.</summary>
    public ImmutableArray<Identity> Proven => _state.Identities.RemoveAt(0);

    /// <summary>Returns what the service gets for a request, or null if it gets nothing.</summary>
    /// <param name="request">The request.</param>
    /// <param name="frame">The request's frame.</param>
    /// <param name="xid">The client's xid, which this method replaces by the one for the service.</param>
    /// <exception cref="MalformedFrameException">The frame is invalid.</exception>
    public Request? Pass(Request request, ReadOnlySpan<byte> frame, ref int xid)
    {
        var isSasl = request is RefusedRequest { Opcode: (int)Opcode.Sasl };
        if (_state.IsAdmitted && !isSasl && request is not AuthRequest)
            return xid != SpecialXid.Auth ? request : throw new MalformedFrameException("only auth may have xid -4");

        var step = isSasl
            ? gate.TakeSasl(_state, TokenIn(frame), Blob.Wrap(SecureRandom.Bytes(NonceBytes)))
            : gate.Take(_state, request);
        _state = step.State;
        if (step.Complaint is { } why) Report(RefusalKind.Login, why);
        if (step.Passed is not AuthRequest) return step.Passed;
        _unanswered.Enqueue((xid, isSasl ? step.Token : default(Blob?)));
        xid = SpecialXid.Auth;
        return step.Passed;
    }

    /// <summary>Writes the response to the oldest login that has none yet.</summary>
    public void Write(FrameBuffer frames, Reply reply)
    {
        if (!_unanswered.TryDequeue(out var login)) throw new InvalidOperationException($"no login awaits {reply}");
        frames.Begin();
        var writer = new JuteWriter(frames);
        writer.Write(new ReplyHeader { Xid = login.Xid, Error = reply.Result is ErrorResult e ? (int)e.Error : 0 });
        if (login.Token is { } token) writer.Buffer(ref token);      // Java's client reads one even after an error
        frames.End();
    }

    public void Report(RefusalKind kind, string why) => audit.Refuse(kind, $"{connection.Remote}", why);

    private static Blob TokenIn(ReadOnlySpan<byte> frame)
    {
        var reader = new JuteReader(frame);
        var token = Blob.None;
        reader.Read<RequestHeader>();
        reader.Buffer(ref token);
        return token;
    }
}
