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
            < Serve => Replicas.Comparable.CauseOf(move),
            Serve => EnsembleRequest(me, Broker(i).Requests),
            NoticeExpiry => Diagram.At(me, "opens a new session"),
            Expire => Diagram.Expiry(me, isUp: true),
            ExpireOrphan =>
                Diagram.At(Diagram.Ensemble, $"ends session {Stored.Sessions[move.Detail]}", " of a stopped process"),
            Restart => Diagram.Restart(me),
            Arrive => Arrival(move.Detail),
            Break => Cause.Of(Message(_requests[move.Detail]) with { Text = "connection" },
                $"The connection from controller {me} to broker {_requests[move.Detail].To + 1} breaks",
                ChoiceKind.Drop),
            Retry => Cause.At(me, $"controller {me}", "repeats its request", $" to broker {other}").AsRoutine(),
            Refuse => Diagram.At(me, $"fails to reach broker {other}"),
            Store => Diagram.StoreRequest(me, Replicas.Broker(i).ToStore[0], losesResponse: false),
            Delete => ByOperator("delete the topic", ChoiceKind.Act),
            Create => ByOperator("create the topic", ChoiceKind.Act),
            RemoveController => ByOperator("remove the controller", ChoiceKind.OtherFault),
            Forge => Forgery(me, other, move.Detail),
            Reassign => ToController(me, $"move to {_setup.Targets[move.Detail].Numbers()}"),
            ReassignByZnode => ByOperator($"note a move to {_setup.Targets[move.Detail].Numbers()}", ChoiceKind.Act),
            Cancel => ToController(me, "cancel the move"),
            _ when move.Detail == 0 => Diagram.At(me, "gets an empty disk", kind: ChoiceKind.EmptyDisk),
            _ => Diagram.At(me, "has a disk error",
                $", and keeps only {Replicas.Broker(i).Records.Take(move.Detail).Names()}", ChoiceKind.OtherFault),
        };
    }

    IEnumerable<DiagramRow> IComparableWorld<ClusterWorld>.ChangesSince(ClusterWorld before) =>
    [
        .. StoreChanges(before).Select(text => new DiagramRow(Diagram.Ensemble, text)),
        .. Enumerable.Range(0, Diagram.Brokers).Where(IsUp).SelectMany(
            i => RegistrationChanges(i, before).Concat(ControllerChanges(i + 1, before.Broker(i), Broker(i)))),
        .. Replicas.Comparable.ChangesSince(before.Replicas),
    ];

    private Cause EnsembleRequest(int me, Sequence<Effect> requests)
    {
        var isBoth = WatchesAndReads(requests);
        var request = requests[isBoth ? 1 : 0];
        var does = request switch
        {
            Watch => "starts to watch",
            Write => "tries to write",
            _ => isBoth ? "watches and reads" : "reads",
        };
        return Cause.Of(new(me, Diagram.Ensemble, ClusterText.Label(request)),
            $"Broker {me} {does} {ClusterText.Subject(request)}").AsRoutine(request is not (Write or Watch));
    }

    private Cause Arrival(int index)
    {
        var (r, message) = (_requests[index], Message(_requests[index]));
        var copies = _requests.Take(index).Count(earlier => Message(earlier) == message);
        var sentence = $"{(r.IsAwaited ? "The" : "The late")} request “{ClusterText.Label(r.Request)}” of controller "
            + $"{message.From} reaches broker {message.To}{(copies > 0 ? $" (copy {copies + 1})" : "")}";
        var obeys = IsUp(r.To) && _setup.Fence.Check(Broker(r.To).Seen, r.Request, r.Correlation,
            Broker(r.To).Registration.Epoch, ControllerEpochIn(Stored)).Error == ErrorCode.None;
        return Cause.Of(message, sentence).AsRoutine(obeys && r.Request is UpdateMetadata)
            .Then(new(message.To, obeys ? "obeys the request" : "refuses the request", IsMinor: obeys));
    }

    private Cause ByOperator(string request, ChoiceKind kind) =>
        Cause.Of(new(Diagram.Client, Diagram.Ensemble, request), $"An operator asks the ensemble to {request}", kind);

    private Cause ToController(int controller, string request) => Cause.Of(new(Diagram.Client, controller, request),
        $"An operator asks controller {controller} to {request}", ChoiceKind.Act);

    private Cause Forgery(int broker, int follower, int form) => form == ForgedFetch
        ? Cause.Of(new(Diagram.Client, broker, "forged FETCH"),
            $"The client fetches from broker {broker} in the name of broker {follower}", ChoiceKind.OtherFault)
        : Cause.Of(new(Diagram.Client, broker, "forged: delete the log"),
            $"The client tells broker {broker} to delete its log, with an invented "
            + (form == ForgedControllerEpoch ? "controller epoch" : "broker epoch"), ChoiceKind.OtherFault);

    private IEnumerable<string> StoreChanges(ClusterWorld before)
    {
        if (ControllerId != before.ControllerId) yield return $"names {ControllerIdBlock}";
        if (StateOf(Stored) is null != StateOf(before.Stored) is null)
            yield return StateOf(Stored) is null ? "deletes the partition" : "creates the partition";
        if (AssignmentIn(before.Stored) is { } was && AssignmentIn(Stored) is { } now
            && !was.Partitions[0].SequenceEqual(now.Partitions[0]))
            yield return $"stores replicas {now.Partitions[0].Numbers()}";
        for (var i = 0; i < Diagram.Brokers; i++)
            if (RegistrationOf(i) is null && before.RegistrationOf(i) is not null)
                yield return $"unregisters broker {i + 1}";
    }

    private IEnumerable<DiagramRow> RegistrationChanges(int i, ClusterWorld before)
    {
        if (RegistrationOf(i) is not { Value: BrokerRegistration registration } node) yield break;
        if (node.Czxid != before.RegistrationOf(i)?.Czxid)
        {
            yield return new(i + 1, "registers again");
            if (!registration.ReportsNoLoss) yield return new(i + 1, "reports possible data loss");
        }
        else if (node.Version != before.RegistrationOf(i)?.Version && registration.ReportsNoLoss)
            yield return new(Diagram.Ensemble, node.IsOverwrittenRegistration()
                ? $"overwrites the registration of broker {i + 1}" : $"marks broker {i + 1} as trusted");
    }

    private static IEnumerable<DiagramRow> ControllerChanges(int me, ClusterBroker was, ClusterBroker now)
    {
        if (now.Controller.IsController != was.Controller.IsController)
            yield return new(me, now.Controller.IsController ? "becomes the controller" : "resigns as controller");
        var knownBefore = now.Controller.IsController ? was.Controller.Brokers : was.Controller.Brokers.Clear();
        foreach (var (id, known) in knownBefore)
        {
            if (!now.Controller.Brokers.TryGetValue(id, out var found)) yield return new(me, $"sees that {id} is gone");
            else if (found.Epoch != known.Epoch) yield return new(me, $"sees that {id} is back");
        }
        if (NewRequests(was.Requests, now.Requests) is [_, ..] requests)
            yield return new(me, ClusterText.Summary(requests), IsMinor: true);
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
