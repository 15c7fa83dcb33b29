using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug B7: a snapshot claims to contain transactions that the server hasn't applied yet. After a restart, the
/// server skips these transactions.</summary>
/// <remarks>Source: ZOOKEEPER-1558.</remarks>
public class SnapshotOfUncommitted(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Zxid SnapshotPoint(NodeState s) => s.LastZxid;
}

/// <summary>Bug B9: when a server stops following, it removes unwritten proposals from its memory. However, the pending
/// disk writes of these proposals still complete. So the disk ends up with transactions that the next leader doesn't
/// know.</summary>
/// <remarks>Source: ZOOKEEPER-4712.</remarks>
public class OldTailSurvivesShutdown(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override NodeState AbandonWrites(NodeState s)
    {
        var history = s.Durable.History;
        foreach (var write in s.Outstanding.Writes.OfType<Append>().Reverse())
        {
            if (history.Last == write.Zxid && history.Entries.Count > 0)
                history = history with { Entries = history.Entries.RemoveLast(1) };
        }

        return base.AbandonWrites(s) with { Durable = s.Durable with { History = history } };
    }
}

/// <summary>Bug B10: a server puts a new epoch into its votes before it has synchronized with that epoch's leader. As a
/// result, the server can win an election although it lacks committed transactions.</summary>
/// <remarks>Source: ZOOKEEPER-790.</remarks>
public class LastProcessedTooEarly(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override (int CurrentEpoch, Zxid LastZxid) RecencyOf(NodeState s)
    {
        var (epoch, last) = base.RecencyOf(s);
        var begun = Zxid.Of(s.Durable.AcceptedEpoch, 0);
        return (Math.Max(epoch, s.Durable.AcceptedEpoch), last < begun ? begun : last);
    }
}
