using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Explains violations of the invariants about controllers, broker registrations and the metadata in
/// ZooKeeper.</summary>
public sealed partial record ClusterWorld
{
    private Verdict ExplainStore(string invariant, MetadataStore before, MetadataStore after)
    {
        var (was, now, at) = (StateOf(before), StateOf(after), Diagram.Ensemble);
        return invariant switch
        {
            "CTRL-INV-1" => LeaderOutOfSync(now!, at),
            "CTRL-INV-2" => new("A leader epoch is used again.",
                new($"The ensemble had stored “{PartitionText.Label(was!)}”.", Node: at),
                new($"Yet it now stores “{PartitionText.Label(now!)}”.", "Every new leader needs a higher epoch.", at,
                    $"epoch {now!.LeaderEpoch}")),
            "CTRL-INV-3" => new("A controller epoch is used again.",
                new($"An earlier controller had controller epoch {ControllerEpochIn(before)}.", Node: at),
                new($"Yet the next controller has epoch {ControllerEpochIn(after)}.",
                    "Brokers can't tell which controller is newer.", at, ControllerIdBlock)),
            "CTRL-INV-8" => new("A replaced controller still makes decisions.",
                new(ControllerId is { } id ? $"Broker {id} is the new controller." : "A new controller was elected.",
                    $"It has controller epoch {ControllerEpochIn(after)}.", at, ControllerIdBlock),
                new($"Yet the old controller has started leader epoch {now!.LeaderEpoch}.",
                    $"The ensemble accepted a write from controller epoch {now.ControllerEpoch}.", at,
                    $"epoch {now.LeaderEpoch}")),
            _ => throw new NotSupportedException($"{invariant} has no explanation"),
        };
    }

    private static Verdict ExplainController(string invariant, int me, ControllerState s)
    {
        var decided = s.Writes.OfType<ChangeLeaders>().SelectMany(write => write.Changes).Select(c => c.State);
        var suspects = s.Brokers.Values.Where(broker => !broker.Registration.IsAdmitted).Select(broker => broker.Id);
        var doubt = new Evidence($"{Words.Capital(suspects.FullNames())} may have lost records.",
            "The controller knows this.", suspects.FirstOrDefault().Value);
        var known = new Evidence($"The controller knows the registrations of {s.Brokers.Keys.FullNames()}.", "", me);
        var staleOutboxes = s.Outboxes.Where(o => s.Brokers.GetValueOrDefault(o.Key)?.Epoch != o.Value.Epoch);
        return invariant switch
        {
            "CTRL-INV-1" => LeaderOutOfSync(s.Partitions[Partition].State!, me),
            "CTRL-INV-4" => new("An absent broker is chosen as leader.", known,
                new($"Yet it chooses broker {decided.Last().Leader} as leader.", Node: me)),
            "CTRL-INV-5" => new("A broker that may lack records can become leader.", doubt,
                new($"Yet the controller allows {decided.Last().Isr.Union(decided.Last().Elr).FullNames()} to lead.",
                    Node: me)),
            "CTRL-INV-6" => new("A broker gets its partition too early.", doubt,
                new("Yet the controller already hands out the partition.", "It must correct the ISR first.", me)),
            "CTRL-INV-7" => new("The controller talks to a broker that is gone.", known,
                new($"Yet it uses an ended registration of broker {staleOutboxes.First().Key}.", Node: me)),
            _ => throw new NotSupportedException($"{invariant} has no explanation"),
        };
    }

    private static Verdict LeaderOutOfSync(PartitionState state, int node) => new("The leader isn't in sync.",
        new($"Broker {state.Leader} is chosen as the leader of epoch {state.LeaderEpoch}.", Node: node),
        new($"Yet the ISR consists of {state.Isr.FullNames()}.", "Any other broker may lack committed records.", node));

    internal static Verdict IneligibleLeader(PartitionDiagram diagram, PartitionState was, PartitionState now) =>
        new("The new leader wasn't in sync.",
            new($"The ensemble had stored “{PartitionText.Label(was)}”.", Node: diagram.Ensemble),
            new($"Yet broker {now.Leader} becomes the leader.",
                "This broker may lack committed records.", diagram.Ensemble));

    private Verdict UnstoredCommand(Send send, PartitionState sent) => new("A command contradicts the ensemble.",
        new(StateOf(Stored) is { } state
                ? $"The ensemble stores “{PartitionText.Label(state)}”."
                : "The ensemble stores no state for the partition.",
            Node: Diagram.Ensemble),
        new($"Yet the controller sends “{PartitionText.Label(sent)}” to broker {send.To}.",
            "The next controller won't know about this command.", send.Request.Controller.Value));

    private Verdict OnlyCandidate(PartitionState first) => new("One lost disk can stop a partition for good.",
        new("The partition is new.", "Nothing is committed, so no replica lacks a record.", Diagram.Ensemble),
        new($"Yet only broker {first.Leader} may ever lead it.",
            "If it loses its disk before another replica joins, nobody is elected.", first.Leader.Value));

    private Verdict LogDeleted(int i) => new("A log is deleted by mistake.",
        new("The topic exists.", "The ensemble has no request to delete it.", Diagram.Ensemble),
        new($"Yet broker {i + 1} has deleted its log.", "It obeyed a request that it should have refused.", i + 1));

    private Verdict TrustedWithoutRecord(int i)
    {
        var promise = MissingIn(Replicas, i)!;
        return new("An acknowledged record can be lost.", PartitionVerdicts.Saved(Diagram, promise),
            new($"Yet broker {i + 1} is in the ISR without it.",
                "The controller trusts this broker, and may choose it as leader.", i + 1, promise.Record.Name()));
    }

    private Verdict ForeignRegistration(int i, MetadataNode? registration) =>
        new("A running broker can drop out of the cluster.",
            new($"Broker {i + 1} believes that it is registered.", $"It has session {Broker(i).Session}.", i + 1),
            registration is null ? new("Yet the ensemble doesn't list it.", "", Diagram.Ensemble, BrokersBlock)
                : new($"Yet the registration belongs to the old session {registration.Owner}.",
                    "When that session ends, the ensemble deletes the registration.", Diagram.Ensemble, BrokersBlock));

    private Verdict InventedController(int i) => new("A broker obeys a controller that was never elected.",
        new($"The latest controller has controller epoch {ControllerEpochIn(Stored)}.", "",
            Diagram.Ensemble, ControllerIdBlock),
        new($"Yet broker {i + 1} has obeyed controller epoch {Broker(i).Seen.ControllerEpoch}.",
            "From now on, it refuses the real controller.", i + 1));

    private Verdict NoController(int i) => new("The cluster stays without a controller.",
        new("The ensemble names no controller.", "", Diagram.Ensemble, ControllerIdBlock),
        new($"Yet broker {i + 1} doesn't try to become the controller.", "It believes that there is one.", i + 1));

    private Verdict MissedChange(int i)
    {
        var controller = Broker(i).Controller;
        var missed = _setup.Partition.AllBrokers
            .Where(id => RegistrationOf(id.Value - 1)?.Czxid != controller.Brokers.GetValueOrDefault(id)?.Epoch.Value)
            .Select(id => $"Broker {id} has {(RegistrationOf(id.Value - 1) is null ? "left" : "registered again")}.")
            .FirstOrDefault();
        var ofPartition = StateOf(Stored) is { } state ? $"Leader epoch {state.LeaderEpoch} has begun."
            : "The partition was deleted.";
        return new("The controller misses a change.",
            new(missed ?? ofPartition, "The ensemble has stored this change.", Diagram.Ensemble,
                missed is null ? null : BrokersBlock),
            new("Yet the controller doesn't know this.",
                $"Broker {i + 1} is the controller. It has finished all its reads, and no notification is on its way.",
                i + 1, KnownBrokersBlock(controller)));
    }
}
