using Reference.Checking;
using Reference.Coordination;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

internal sealed partial class ServiceVerdicts
{
    private Verdict ClientIsAhead()
    {
        var connection = After.Connections.Values.First(c => c.SeenZxid > After.Committed.LastZxid);
        return new("A client can read older data than before.", HasSeen(connection.Id, connection.SeenZxid),
            AtLastZxid($"Yet server {Server} accepts the client.", $"The server's last transaction is {LastZxid}."));
    }

    private Verdict ReadWentBack()
    {
        var (reply, index) = FirstWrongReply(count => ServiceHistoryAfter(count).StaleReader != SessionId.None);
        var history = ServiceHistoryAfter(index + 1);
        return new("A client sees older data than before.",
            HasSeen(reply.Connection, history.LastSeen[history.StaleReader].Zxid),
            AtLastZxid($"Yet server {Server} responds with the state after transaction {ZxidText(reply.Zxid)}.",
                "For the client, time runs backwards."));
    }

    private Verdict BlockedRead()
    {
        var blocked = After.Connections.Values.First(c => c.Waiting is [{ Request: not WriteRequest }, ..]);
        return new("A request waits for no reason.",
            AtClient(blocked.Id, $"has asked to {Purpose(blocked.Waiting[0].Request)}.",
                "The client has no earlier write that is unfinished."),
            new($"Yet server {Server} doesn't respond.", "", Server));
    }

    private Verdict ResponseOutOfOrder()
    {
        var (reply, _) =
            FirstWrongReply(count => !ServiceHistory.ResponsesKeepTheRequestOrder.Holds(ServiceHistoryAfter(count)));
        return new("Responses come in the wrong order.",
            AtClient(reply.Connection, "expects the response to its oldest request first."),
            new($"Yet the response “{Text(reply.Result)}” of server {Server} is for another request.", "", Server));
    }

    private Verdict OvertakenWrite(string invariant)
    {
        const string headline = "A client's read overtakes its own write.";
        if (seen.Input is Delivered d && ClientHistoryAfter(0).Violations.ContainsKey(invariant))
            return new(headline,
                AtClient(d.Transaction.Header.Connection, "has reconnected, and got a response without its write.",
                    "The client concludes that the write is lost."),
                AtLastZxid($"Yet transaction {ZxidText(d.Zxid)} carries out that write now."));
        var (reply, history) = FirstWrongReply(invariant);
        var written = history.LastWrites[history.Connections[reply.Connection]].Zxid;
        return new(headline,
            AtClient(reply.Connection, $"has written transaction {ZxidText(written)} on an earlier connection."),
            AtLastZxid($"Yet server {Server} responds with the state after transaction {ZxidText(reply.Zxid)}.",
                "The client concludes that the write is lost."));
    }

    private Verdict WatchNotRestored()
    {
        var input = (Requested)seen.Input;
        return new("A client's watch doesn't survive a new connection.",
            AtClient(input.Connection, $"asks to {Text(input.Request)}.",
                "The client must learn of changes after transaction "
                    + $"{ZxidText(((SetWatchesRequest)input.Request).SeenZxid)}."),
            AtLastZxid($"Yet server {Server} won't report the first such change.",
                $"The server's last transaction is {LastZxid}."));
    }

    private Verdict LateWatchEvent() => new("A watch doesn't fire in time.",
        AtLastZxid($"Transaction {LastZxid} changes a znode that a client watches."),
        new($"Yet server {Server} doesn't notify the client first.",
            "The client can see the new data before it learns of the change.", Server));

    private Verdict MissedChange(string invariant)
    {
        var (reply, history) = FirstWrongReply(invariant);
        var (session, data) = (history.Connections[reply.Connection], history.ModelByZxid[reply.Zxid]);
        var path = history.Watched
            .First(watch => watch.Key.Session == session && data.ChangedAt(watch.Key.Path) != watch.Value).Key.Path;
        return new("A client misses a change that it watches.",
            AtClient(reply.Connection, $"watches {path}.",
                "The client must learn of a change before it gets any later response.", $"watches {path}"),
            new($"Yet {path} has changed, and the client wasn't notified.",
                $"Server {Server} has already responded with the state after transaction {ZxidText(reply.Zxid)}.",
                Server, BlockOf(path)));
    }

    private Verdict WrongResponse(string invariant)
    {
        var (reply, history) = FirstWrongReply(invariant);
        return new("A client gets a wrong response.", AtClient(reply.Connection, Expectation(reply, history)),
            AtLastZxid($"Yet server {Server} responds with “{Text(Outcome.Of(reply.Result))}”.",
                $"The response claims to show the state after transaction {ZxidText(reply.Zxid)}."));
    }

    /// <summary>Explains what a client expected instead of the wrong response that it got. Returns a sentence without
    /// its subject, such as "has asked for a sync, and must now see transaction …". The caller puts the client's name
    /// in front.</summary>
    private static string Expectation(Reply reply, ClientHistory history)
    {
        var key = (reply.Connection, reply.Xid);
        if (history.Done.TryGetValue(key, out var done))
            return $"should get “{Text(done.Outcome)}”, the result of transaction {ZxidText(done.Place)}.";
        var asked = history.Open[key];
        return asked.Request switch
        {
            SyncRequest => $"has asked for a sync, and must now see transaction {ZxidText(asked.Floor)}.",
            WriteRequest write => $"has asked to {Purpose(write)}, but no transaction has done this.",
            var read when history.ModelByZxid.TryGetValue(reply.Zxid, out var data) =>
                $"has asked to {Purpose(read)}, and should get “{Text(data.Read(read))}”.",
            _ => $"can't see transaction {ZxidText(reply.Zxid)}, because this transaction doesn't exist.",
        };
    }

    private Evidence HasSeen(ConnectionId connection, long zxid) =>
        AtClient(connection, $"has seen transaction {ZxidText(zxid)}.", block: $"has seen {ZxidText(zxid)}");

    private Evidence AtClient(ConnectionId connection, string predicate, string detail = "", string? block = null) =>
        new($"{Words.Capital(View.ClientName(connection))} {predicate}", detail, View.NodeOf(connection), block);

    /// <summary>Returns the first response that breaks the given invariant, together with what the clients had seen
    /// before that response.</summary>
    private (Reply Reply, ClientHistory Before) FirstWrongReply(string invariant)
    {
        var (reply, index) = FirstWrongReply(count => ClientHistoryAfter(count).Violations.ContainsKey(invariant));
        return (reply, ClientHistoryAfter(index));
    }

    /// <summary>Finds the first wrong response that a server sent to a client in this step. Returns the response and
    /// its index in the step's list of effects. To find it, the method calls <c>isBrokenAfter(n)</c> for n = 1, 2, …,
    /// which must say whether the first n effects violate the invariant.</summary>
    private (Reply Reply, int Index) FirstWrongReply(Func<int, bool> isBrokenAfter)
    {
        var (index, effect) = seen.Step.Effects.Index().First(e => isBrokenAfter(e.Index + 1));
        return ((Reply)effect, index);
    }

    private ServiceHistory ServiceHistoryAfter(int effects = int.MaxValue) =>
        world.ServiceHistory.After(seen.Server, seen.Before, seen.Input, StepWithFirst(effects));

    private ClientHistory ClientHistoryAfter(int effects) =>
        world.ClientHistory.After(seen.Server, seen.Before, seen.Input, StepWithFirst(effects));

    private Step<ServerState, Effect> StepWithFirst(int effects) =>
        seen.Step with { Effects = [.. seen.Step.Effects.Take(effects)] };
}
