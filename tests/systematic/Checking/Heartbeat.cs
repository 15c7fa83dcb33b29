using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

/// <summary>Node 1 sends a heartbeat every second. Node 2 suspects it after a silence.</summary>
public sealed class Heartbeat(TimeSpan silence) : TimedProtocol<bool, string>(nodes: 2)
{
    public override IReadOnlyList<Invariant<IReadOnlyList<bool>>> Invariants { get; } =
        [new("ACCURACY", "a live node is never suspected", suspects => !suspects[1])];

    public override Step<bool, Send> Start(int node) => node == 1
        ? new(false, [new(2, "beat"), SetTimer("tick", TimeSpan.FromSeconds(1))])
        : new(false, [SetTimer("silence", silence)]);

    public override Step<bool, Send> Receive(int node, bool suspects, int from, string message) =>
        message == "silence" ? new(true, []) : Start(node);
}
