using Reference.Checking;
using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Describes the events of the simulation to a user.</summary>
public sealed partial record ClusterWorld
{
    Cause IComparableWorld<ClusterWorld>.CauseOf(Move move)
    {
        var (i, me, other) = (move.Owner, move.Owner + 1, move.Other + 1);
        return move.Kind switch
        {
            < Serve => _data.Compared.CauseOf(move),
            Serve => Service(me, Broker(i).Requests),
            Hear => Cast.At(me, "opens a new session"),
            Expire => Cast.Expiry(me, isUp: true),
            End => Cast.At(Cast.Ensemble, $"ends session {Stored.Sessions[move.Detail]}", " of a stopped process"),
            Return => Cast.Restart(me),
            Arrive => Arrival(move.Detail),
            Break => Cause.Of(Message(_requests[move.Detail]) with { Text = "connection" },
                $"The connection from controller {me} to broker {_requests[move.Detail].To + 1} breaks",
                ChoiceKind.Drop),
            Retry => Cause.At(me, $"controller {me}", "repeats its request", $" to broker {other}").Routine(),
            Refuse => Cast.At(me, $"fails to reach broker {other}"),
            Store => Cast.StoreRequest(me, _data.Broker(i).ToStore[0], losesResponse: false),
            Delete => ByOperator("delete the topic", ChoiceKind.Act),
            Create => ByOperator("create the topic", ChoiceKind.Act),
            Oust => ByOperator("remove the controller", ChoiceKind.OtherFault),
            Forge => Forgery(me, other, move.Detail),
            _ when move.Detail == 0 => Cast.At(me, "gets an empty disk", kind: ChoiceKind.EmptyDisk),
            _ => Cast.At(me, "has a disk error",
                $", and keeps only {_data.Broker(i).Records.Take(move.Detail).Names()}", ChoiceKind.OtherFault),
        };
    }

    IEnumerable<Happening> IComparableWorld<ClusterWorld>.ChangesSince(ClusterWorld before) =>
    [
        .. StoreChanges(before).Select(text => new Happening(Cast.Ensemble, text)),
        .. Enumerable.Range(0, Cast.Brokers).Where(IsUp)
            .SelectMany(i => RegistrationChanges(i, before).Concat(ControlChanges(i + 1, before.Broker(i), Broker(i)))),
        .. _data.Compared.ChangesSince(before._data),
    ];

    private Cause Service(int me, Sequence<Effect> requests)
    {
        var isBoth = WatchesAndReads(requests);
        var request = requests[isBoth ? 1 : 0];
        var does = request switch
        {
            Watch => "starts to watch",
            Write => "tries to write",
            _ => isBoth ? "watches and reads" : "reads",
        };
        return Cause.Of(new(me, Cast.Ensemble, ClusterWords.Label(request)),
            $"Broker {me} {does} {ClusterWords.Subject(request)}").Routine(request is not (Write or Watch));
    }

    private Cause Arrival(int index)
    {
        var (r, message) = (_requests[index], Message(_requests[index]));
        var twins = _requests.Take(index).Count(earlier => Message(earlier) == message);
        var sentence = $"{(r.IsAwaited ? "The" : "The late")} request “{ClusterWords.Label(r.Request)}” of controller "
            + $"{message.From} reaches broker {message.To}{(twins > 0 ? $" (copy {twins + 1})" : "")}";
        var obeys = IsUp(r.To) && _setup.Fence.Judge(Broker(r.To).Seen, r.Request, r.Correlation,
            Broker(r.To).Registration.Epoch, Term(Stored)).Error == ErrorCode.None;
        return Cause.Of(message, sentence).Routine(obeys && r.Request is UpdateMetadata)
            .Then(new(message.To, obeys ? "obeys the request" : "refuses the request", IsMinor: obeys));
    }

    private Cause ByOperator(string request, ChoiceKind kind) =>
        Cause.Of(new(Cast.Client, Cast.Ensemble, request), $"An operator asks the ensemble to {request}", kind);

    private Cause Forgery(int broker, int follower, int form) => form == ForgedFetch
        ? Cause.Of(new(Cast.Client, broker, "forged FETCH"),
            $"The client fetches from broker {broker} in the name of broker {follower}", ChoiceKind.OtherFault)
        : Cause.Of(new(Cast.Client, broker, "forged: delete the log"),
            $"The client tells broker {broker} to delete its log, with an invented "
            + (form == InventedTerm ? "controller epoch" : "broker epoch"), ChoiceKind.OtherFault);

    private IEnumerable<string> StoreChanges(ClusterWorld before)
    {
        if (Seat != before.Seat) yield return $"names {SeatBlock}";
        if (StateOf(Stored) is null != StateOf(before.Stored) is null)
            yield return StateOf(Stored) is null ? "deletes the partition" : "creates the partition";
        for (var i = 0; i < Cast.Brokers; i++)
            if (RegistrationOf(i) is null && before.RegistrationOf(i) is not null)
                yield return $"unregisters broker {i + 1}";
    }

    private IEnumerable<Happening> RegistrationChanges(int i, ClusterWorld before)
    {
        if (RegistrationOf(i) is not { Value: BrokerRegistration registration } node) yield break;
        if (node.Czxid != before.RegistrationOf(i)?.Czxid)
        {
            yield return new(i + 1, "registers again");
            if (!registration.IsSettled) yield return new(i + 1, "reports possible data loss");
        }
        else if (node.Version != before.RegistrationOf(i)?.Version && registration.IsSettled)
            yield return new(Cast.Ensemble, node.IsOverwrittenRegistration()
                ? $"overwrites the registration of broker {i + 1}" : $"marks broker {i + 1} as trusted");
    }

    private static IEnumerable<Happening> ControlChanges(int me, ClusterBroker was, ClusterBroker now)
    {
        if (now.Control.IsController != was.Control.IsController)
            yield return new(me, now.Control.IsController ? "becomes the controller" : "resigns as controller");
        foreach (var (id, known) in now.Control.IsController ? was.Control.Brokers : was.Control.Brokers.Clear())
        {
            if (!now.Control.Brokers.TryGetValue(id, out var found)) yield return new(me, $"sees that {id} is gone");
            else if (found.Epoch != known.Epoch) yield return new(me, $"sees that {id} is back");
        }
        if (NewRequests(was.Requests, now.Requests) is [_, ..] requests)
            yield return new(me, ClusterWords.Summary(requests), IsMinor: true);
    }

    /// <summary>Compares the old and new contents of a queue, and returns the requests that were appended.</summary>
    private static Effect[] NewRequests(Sequence<Effect> was, Sequence<Effect> now)
    {
        var (old, present) = (Hashes(was), Hashes(now));
        var kept = Math.Min(old.Length, present.Length);
        while (!old.TakeLast(kept).SequenceEqual(present.Take(kept))) kept--;
        return [.. now.Skip(kept)];

        static ulong[] Hashes(Sequence<Effect> requests) => [.. requests.Select(r => Kernel.Fingerprint.Of(r))];
    }
}
