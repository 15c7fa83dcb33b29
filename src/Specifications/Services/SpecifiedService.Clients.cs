using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation connects clients to the servers, and sends the clients' requests.</summary>
internal sealed partial class SpecifiedService
{
    private const int BitsBelowServerId = 56;

    private static readonly Requirement SessionIds = new("COORD-SESSION-1",
        "a new session's id begins with its server's number, and depends on the server's random numbers");

    private ImmutableArray<AnswerConnect> _recentSessions = [];
    private (ulong A, ulong B) _lastDraws;
    private SessionId _lastNewSession;
    private int _connections, _requests;

    private void Connect(int node)
    {
        var model = _servers[node].Model;
        var seenZxid = Dice.OneIn(2) ? 0 : Dice.Near(model.Applied.Zxid);
        var timeoutMs = (int)Dice.Near(Dice.AnyOf(0, _timing.MinTimeoutMs, _timing.MaxTimeoutMs, _timing.MaxTimeoutMs));
        var request = new ConnectRequested(new(++_connections), Dice.ClientAddress(), seenZxid, timeoutMs,
            SessionId.None, Blob.None, RandomA: 0, RandomB: 0, Now);
        if (!model.Clients.IsEmpty && Dice.OneIn(20)) Give(node, request with { Connection = model.Clients[0].Id });
        else if (_recentSessions.IsEmpty || Dice.OneIn(2)) OpenSession(node, request);
        else ContinueSession(node, request, Dice.AnyIn(_recentSessions));
        if (Dice.OneIn(3)) DeliverAll();
    }

    /// <summary>Makes a client ask for a new session. The server derives the session id from random numbers. To provoke
    /// a collision of ids, the simulation sometimes supplies the same numbers as for the previous session.</summary>
    private void OpenSession(int node, ConnectRequested request)
    {
        var random = new Draws((ulong)Dice.Below(int.MaxValue));
        var draws = (A: Dice.OneIn(3) ? _lastDraws.A : random.Next(), B: Dice.OneIn(3) ? _lastDraws.B : random.Next());
        Give(node, request with { RandomA = draws.A, RandomB = draws.B });

        var server = _servers[node];
        if (server.Model.Clients.FirstOrDefault(c => c.Id == request.Connection)?.Session is not { } id) return;
        var isFresh = draws == _lastDraws || id != _lastNewSession;
        Report(SessionIds.Check(isFresh && id.Value >>> BitsBelowServerId == server.Id.Value,
            () => $"server {server.Id} chose {id}, and the previous id was {_lastNewSession}"));
        (_lastDraws, _lastNewSession) = (draws, id);
    }

    /// <summary>Simulates a client that connects to the server <c>node</c> and tries to resume an old session, which
    /// may have ended. Sometimes the method also injects a fault: it sends the server a forged message from the leader,
    /// saying that the session is valid. The forged message can even carry the wrong session id.</summary>
    private void ContinueSession(int node, ConnectRequested request, AnswerConnect old)
    {
        var isWrong = Dice.OneIn(4);
        if (isWrong) Note(() => $"a client uses a wrong password for the session {old.Session}");
        var password = isWrong ? Dice.WrongPassword(old.Password) : old.Password;
        Give(node, request with { Session = old.Session, Password = password });
        if (_servers.Length == 1 || !Dice.OneIn(4)) return;

        var session = Dice.OneIn(3) ? Dice.AnyIn(_recentSessions).Session : old.Session;
        ReceiveStray(node, new Revalidated(request.Connection, session, old.TimeoutMs));
    }

    /// <summary>Makes a random client send one or two requests without waiting for the responses.</summary>
    private void SendRequests(int node, Func<RandomRequests, Request> draw)
    {
        var client = AnyClient(node);
        for (var left = 1 + Dice.Below(2); left > 0; left--)
            Give(node, new Requested(client.Id, ++_requests, draw(new(Dice, _log[^1].Data, client)), Now));
    }

    /// <summary>Picks a random client of the given server. To test error handling, the method occasionally picks a
    /// client whose session isn't confirmed yet, or whose connection is already closed.</summary>
    private ClientModel AnyClient(int node)
    {
        var clients = _servers[node].Model.Clients;
        var confirmed = clients.RemoveAll(client => !client.IsConfirmed);
        var chosen = Dice.AnyIn(confirmed.IsEmpty || Dice.OneIn(12) ? clients : confirmed);
        return Dice.OneIn(30) ? chosen with { Id = new(1 + Dice.Below(_connections)) } : chosen;
    }
}
