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
    private AnswerConnect? _vouchedFor;
    private (ulong A, ulong B) _lastDraws;
    private SessionId _lastNewSession;
    private int _connections, _requests;

    private void Connect(int node)
    {
        if (ClientsOf(node) is [var first, ..] && Dice.OneIn(20))
            Give(node, Hello(node) with { Connection = first.Id });
        else if (_recentSessions.IsEmpty || Dice.OneIn(2)) OpenSession(node, Hello(node));
        else ContinueSession(node, Hello(node), isWrong: Dice.OneIn(4));
        if (Dice.OneIn(3)) DeliverAll();
    }

    private ConnectRequested Hello(int node) => new(new(++_connections), Dice.ClientAddress(),
        Dice.OneIn(2) ? 0 : Dice.Near(AppliedAt(node).Zxid),
        (int)Dice.Near(Dice.AnyOf(0, _settings.MinTimeoutMs, _settings.MaxTimeoutMs, _settings.MaxTimeoutMs)),
        SessionId.None, Blob.None, RandomA: 0, RandomB: 0, Now)
    { AcceptsReadOnly = !Dice.OneIn(4) };

    /// <summary>Asks for a new session. To provoke a collision of ids, the server sometimes gets the same random
    /// numbers as for the previous session.</summary>
    private void OpenSession(int node, ConnectRequested request)
    {
        var random = new Draws((ulong)Dice.Below(int.MaxValue));
        var draws = (A: Dice.OneIn(3) ? _lastDraws.A : random.Next(), B: Dice.OneIn(3) ? _lastDraws.B : random.Next());
        Give(node, request with { RandomA = draws.A, RandomB = draws.B });
        if (Find(node, request.Connection)?.Session is not { } id) return;
        var isFresh = draws == _lastDraws || id != _lastNewSession;
        Require(SessionIds, isFresh && id.Value >>> BitsBelowServerId == _servers[node].Id.Value, id);
        (_lastDraws, _lastNewSession) = (draws, id);
    }

    /// <summary>Tries to resume a session, which may have ended. Sometimes the server then gets a forged
    /// confirmation, which it may believe only if it comes from its leader and names that session.</summary>
    private void ContinueSession(int node, ConnectRequested request, bool isWrong)
    {
        var (old, named) = (Dice.AnyIn(_recentSessions), Dice.AnyIn(_recentSessions).Session);
        var password = isWrong ? Dice.WrongPassword(old.Password) : old.Password;
        if (Dice.OneIn(2)) request = request with { LastZxidSeen = _readers[old.Session].Zxid };
        if (_servers[node].Restore is (var before, > 0 and var after) && Dice.OneIn(2))
            request = request with { LastZxidSeen = Dice.Near(Dice.AnyOf(before, after)) };
        Give(node, request with { Session = old.Session, Password = password });
        var sender = Dice.AnyIn(_servers).Id;
        var isCredible = sender == _servers[node].Leader && named == old.Session;
        if (isCredible && isWrong || !Dice.OneIn(3)) return;
        _vouchedFor = isCredible ? old with { Connection = request.Connection } : null;
        Give(node, new Received(sender, new Revalidated(request.Connection, named, old.TimeoutMs), Now));
    }

    /// <summary>Makes a random client send one or two requests without waiting for the responses.</summary>
    private void SendRequests(int node, Func<RandomRequests, Request> draw)
    {
        var (id, client) = AnyClient(node);
        for (var left = 1 + Dice.Below(2); left > 0; left--)
            Give(node, new Requested(id, ++_requests, draw(new(Dice, _log[^1].Data, client)), Now));
    }

    /// <summary>Picks a client. Now and then, its session isn't confirmed yet, or its connection is closed.</summary>
    private (ConnectionId Id, Client Client) AnyClient(int node)
    {
        var confirmed = ClientsOf(node).RemoveAll(client => !client.IsConfirmed);
        var chosen = Dice.AnyIn(confirmed.IsEmpty || Dice.OneIn(12) ? ClientsOf(node) : confirmed);
        return (Dice.OneIn(30) ? new(1 + Dice.Below(_connections)) : chosen.Id, chosen);
    }
}
