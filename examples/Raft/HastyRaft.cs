using Reference.Kernel;

namespace Examples.Consensus;

/// <summary>Raft with a planted bug: a leader answers a read at once, from what it has committed.</summary>
public sealed class HastyRaft : Raft
{
    protected override Step<Node, Send> OnCommand(int node, Server s, Command command) => command.Value is null
        ? new(s, [new(TheClient, new Reply(command.Number, ValueAfter(s.Log[..s.Commit])))])
        : base.OnCommand(node, s, command);
}
