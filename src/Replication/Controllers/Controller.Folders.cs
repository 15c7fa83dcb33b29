namespace Reference.Replication.Controllers;

/// <summary>The state of the log directory that has a replica, as its broker reports it.</summary>
internal enum FolderState
{
    Working,

    /// <summary>The replica can be read, but takes no records.</summary>
    Full,

    /// <summary>The broker runs without the replica, whose log may come back as it was.</summary>
    Offline,
}

/// <summary>The rules for replicas in log directories that are full or offline.</summary>
public partial class Controller
{
    /// <summary>Returns the replicas that count as dead for a partition, although their brokers are alive. A leader
    /// with a full disk stays leader while the ISR has no healthy member, so that consumers can still read.</summary>
    [Rule("CTRL-DISK-4")]
    internal static BrokerSet Disabled(ControllerState s, PartitionView view)
    {
        if (view.Full.IsEmpty || view.State is not { } state) return view.Offline;
        var usable = BrokerSet.Of(view.Replicas.Where(s.Brokers.ContainsKey)).Except(s.Doubted).Except(view.Offline)
            .Except(view.Suspects).Except(s.ShuttingDown);
        if (state.Isr.Except(view.Full).Any(usable.Contains)) return view.Offline.Union(view.Full);
        return usable.Contains(state.Leader) ? view.Offline.Union(view.Full.Remove(state.Leader)) : view.Offline;
    }

    /// <summary>Repeats LeaderAndIsr to a partition's full replicas while one of its brokers is unreachable, to learn
    /// whether they have room again. Otherwise a follower with room wouldn't help to replace an unreachable leader, and
    /// a leader with room would hand over to a silent follower that joins the ISR.</summary>
    [Rule("CTRL-DISK-4")]
    private static ControllerState AskFullReplicasAgain(ControllerState s)
    {
        var silent = Silent(s);
        if (silent.IsEmpty && s.Reach.Complaints.IsEmpty) return s;
        foreach (var (id, view) in s.Partitions)
        {
            if (view.Full.IsEmpty || view.IsWriting || view.State is not { Leader: var leader }) continue;
            // A restarted leader must not be told to lead in its old epoch (CTRL-BROKER-4).
            if (view.NeedsNewEpoch || s.Topics[id.Topic].Deleting) continue;
            if (!view.Replicas.Any(replica => silent.Contains(replica) || Complains(s, replica, leader))) continue;
            var order = OrderOf(s, id, view, isNew: false);
            foreach (var full in view.Full.Except(s.ShuttingDown))
                if (view.Replicas.Contains(full)) s = Post(s, full, outbox => outbox.WithOrder(order));
        }
        return s;
    }

    /// <summary>Updates the sets of full and offline replicas from a LeaderAndIsr response. Brokers don't announce that
    /// a disk has space again. So when a replica marked as full rejoins the ISR, the controller removes it once more,
    /// and learns the disk's state from the response to that change.</summary>
    [Rule("CTRL-DISK-4")]
    private static ControllerState NoteFolders(ControllerState s, Answered m)
    {
        foreach (var answer in m.Partitions)
        {
            if (!s.Partitions.TryGetValue(answer.Partition, out var view)) continue;
            if (answer.Folder == FolderState.Working && view.Full.IsEmpty && view.Offline.IsEmpty) continue;
            s = WithPartition(s with { ToCheck = s.ToCheck.Add(answer.Partition) }, answer.Partition,
                With(m.Broker, answer.Folder));
        }
        return s;

        static Func<PartitionView, PartitionView> With(BrokerId broker, FolderState folder) => view => view with
        {
            Full = folder == FolderState.Full ? view.Full.Add(broker) : view.Full.Remove(broker),
            Offline = folder == FolderState.Offline ? view.Offline.Add(broker) : view.Offline.Remove(broker),
        };
    }
}
