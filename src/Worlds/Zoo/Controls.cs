using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>A server that answers every ping twice. This change is harmless, so the checks must not report a
/// bug.</summary>
public class SendsPongTwice(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnPing(NodeState s, NodeId from)
    {
        var step = base.OnPing(s, from);
        return step.Effects.IsEmpty ? step : step.Then([.. step.Effects]);
    }
}

/// <summary>A follower that writes its accepted epoch to disk twice. This change is harmless, so the checks must not
/// report a bug.</summary>
public class PersistsOnceMore(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewEpoch(NodeState s, NodeId from, NewEpoch m)
    {
        var step = base.OnNewEpoch(s, from, m);
        return step.State.Following?.Stage == FollowerStage.Promising
            ? step.Then(n => Write(n, new AcceptEpoch(m.Epoch)))
            : step;
    }
}

/// <summary>A modified leader that doesn't check the epoch in acknowledgements of NEWLEADER. The modification is
/// harmless, so the simulations must not report a bug.</summary>
/// <remarks>An acknowledgement for another epoch never arrives, because each connection carries only one term
/// (ZAB-BEAT-5).</remarks>
public class CountsAcksOfAnyTerm(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsOfThisTerm(NodeState s, AckNewLeader m) => true;
}
