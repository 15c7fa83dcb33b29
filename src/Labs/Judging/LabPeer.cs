using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Labs.Judging;

/// <summary>A ZAB core that leaves some decisions to a solution.</summary>
internal abstract class LabPeer(PeerSettings settings, Asker asker) : Peer(settings), IAsksSolution
{
    protected Asker Asker => asker;

    public IEnumerable<string> AnswersIn(NodeState state, Input input) => asker.AnswersIn(() => Take(state, input));
}
