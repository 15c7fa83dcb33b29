using Reference.Coordination;

namespace Reference.Specifications.Services;

internal sealed partial class ServerModel
{
    /// <summary>A server sends this value as the session timeout to tell a client that the client's session is
    /// invalid.</summary>
    private const int RefusedTimeoutMs = 0;

    private const int PasswordBytes = 16;

    private void Connect(ConnectRequested i, ServerState real)
    {
        var client = new ClientModel(i.Connection, new(i.Session, [new(KnownCaller.Ip, i.Address)]), i.Password);
        if (Activation is null || i.LastZxidSeen > Applied.Zxid) Disconnect(client.Id);
        else if (i.Session == SessionId.None) OpenSession(client, i, real);
        else
        {
            Store(client);
            SendToLeader(new Revalidate(client.Id, i.Session, i.Password), i.At);
        }
    }

    private void OpenSession(ClientModel client, ConnectRequested i, ServerState real)
    {
        var session = real.Connections.GetValueOrDefault(client.Id)?.Session ?? SessionId.None;
        var password = Blob.Of(Convert.FromHexString($"{i.RandomA:x16}{i.RandomB:x16}"));
        var timeoutMs = Math.Clamp(i.TimeoutMs, timing.MinTimeoutMs, timing.MaxTimeoutMs);
        client = client with { Caller = client.Caller with { Session = session }, Password = password };
        Enqueue(client, new(Xid: 0, new OpenSessionRequest(timeoutMs, password)), i.At);
    }

    private void FinishConnecting(Revalidated verdict)
    {
        if (Find(verdict.Connection) is not { IsConfirmed: false } client || client.Session != verdict.Session) return;
        if (verdict.TimeoutMs == RefusedTimeoutMs)
        {
            Expect(new AnswerConnect(client.Id, SessionId.None, RefusedTimeoutMs, Blob.Of(new byte[PasswordBytes])));
            Disconnect(client.Id);
            return;
        }
        Disconnect(client.Session);
        Expect(new AnswerConnect(client.Id, client.Session, verdict.TimeoutMs, client.Password));
        Store(client with { IsConfirmed = true });
        NoteActivity(client);
    }

    private void Accept(ClientModel client, Requested i)
    {
        if (!client.IsConfirmed) Disconnect(client.Id);
        if (!client.IsConfirmed || client.Waiting is [.., { Request: CloseSessionRequest }]) return;

        NoteActivity(client);
        if (i.Request is AuthRequest auth) Authenticate(client, i.Xid, auth);
        else Enqueue(client, new(i.Xid, i.Request), i.At);
    }

    private void Authenticate(ClientModel client, int xid, AuthRequest r)
    {
        var isKnown = r.Scheme is KnownCaller.Digest or KnownCaller.Ip;
        Respond(client.Id, xid, isKnown ? DoneResult.Instance : new ErrorResult(ErrorCode.AuthFailed));
        if (!isKnown) Disconnect(client.Id);
        if (r.Scheme == KnownCaller.Digest)
            Store(client with { Caller = client.Caller.With(KnownCaller.ProvedBy(r.Credentials.Span)) });
    }

    /// <summary>Adds a request to the client's queue. Only the first request in this queue can get a
    /// response.</summary>
    private void Enqueue(ClientModel client, Pending asked, Moment at)
    {
        Store(client with { Waiting = client.Waiting.Add(asked) });
        if (asked.Request is WriteRequest write)
            SendToLeader(new Forward(client.Session, client.Id, asked.Xid, client.Caller.Identities, write), at);
        AnswerReads(client.Id);
    }

    private void AnswerWrite(LogEntry entry)
    {
        var (header, error) = (entry.Header, entry.Refusal?.Error);
        if (Find(header.Connection) is not { Waiting: [var first, .. var later] } client) return;
        if ((client.Session, first.Xid) != (header.Session, header.Xid)) return;

        Store(client with { Waiting = later });
        if (first.Request is OpenSessionRequest open)
        {
            FinishConnecting(new(client.Id, client.Session, error is null ? open.TimeoutMs : RefusedTimeoutMs));
            return;
        }
        if (error != ErrorCode.SessionMoved) Respond(client.Id, first.Xid, entry.Written.Result);
        if (error is ErrorCode.SessionMoved or ErrorCode.SessionExpired) Disconnect(client.Id);
        AnswerReads(client.Id);
    }

    private void Respond(ConnectionId id, int xid, Result result) => Expect(new Reply(id, xid, Applied.Zxid, result));

    private void NoteActivity(ClientModel client) => _touched = _touched.Remove(client.Session).Add(client.Session);

    private void Disconnect(SessionId session)
    {
        foreach (var client in Clients.Where(c => c.IsConfirmed && c.Session == session)) Disconnect(client.Id);
    }

    private void Disconnect(ConnectionId id)
    {
        Expect(new Close(id, Why: ""));
        Forget(id);
    }

    private void Forget(ConnectionId id) => Clients = Clients.RemoveAll(client => client.Id == id);

    private ClientModel? Find(ConnectionId id) => Clients.FirstOrDefault(client => client.Id == id);

    private void Store(ClientModel client) =>
        Clients = Find(client.Id) is { } old ? Clients.Replace(old, client) : Clients.Add(client);
}
