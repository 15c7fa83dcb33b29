using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A deliberate bug: a server keeps its old vote when it joins a later election round, instead of voting for
/// itself. As a result, servers can keep voting for a dead server forever.</summary>
public sealed class KeepsOldVote(PeerSettings settings) : FastLeaderElection(settings)
{
    private readonly PeerSettings _settings = settings;

    /// <inheritdoc/>
    protected override Step<NodeState, Effect> OnNotification(NodeState s, NodeId from, Notification m) =>
        s.Phase == Phase.Election && m.Standing == Standing.Looking && m.Round > s.Round
            ? new StartsFromOldVote(_settings).Take(s, new Received(from, m))
            : base.OnNotification(s, from, m);

    private sealed class StartsFromOldVote(PeerSettings settings) : FastLeaderElection(settings)
    {
        protected override Vote OwnVote(NodeState s) => s.Vote;
    }
}
