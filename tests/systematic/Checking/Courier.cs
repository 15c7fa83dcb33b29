using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

/// <summary>Node 1 sends a parcel to node 2. A node's state is true once it knows that the parcel is there.</summary>
public class Courier(bool retries) : Protocol<bool, string>(nodes: 2)
{
    public override IReadOnlyList<Invariant<IReadOnlyList<bool>>> Invariants { get; } =
        [new("HONEST", "only a parcel that has arrived is confirmed", nodes => !nodes[0] || nodes[1])];

    public override IReadOnlyList<ProgressProperty<IReadOnlyList<bool>>> Eventually { get; } =
        [new("CONFIRMED", "the parcel is confirmed", nodes => nodes[0])];

    public override IReadOnlyList<Reachable<IReadOnlyList<bool>>> Sometimes { get; } =
        [new("only the receiver knows", nodes => !nodes[0] && nodes[1])];

    public override Step<bool, Send> Start(int node) =>
        new(false, node == 1 ? [new(2, "parcel"), new(1, "timeout")] : []);

    public override Step<bool, Send> Receive(int node, bool knows, int from, string message) => message switch
    {
        "parcel" => new(true, [new(from, "thanks")]),
        "thanks" => new(true, []),
        _ => retries && !knows ? Start(node) : new(knows, []),
    };
}
