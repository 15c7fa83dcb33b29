using Reference.Checking.Messaging;
using Reference.Kernel;

namespace Examples.Leases;

public enum Message { Request, Grant, Retry, Expired }
public enum Node { Free, Granted, Waiting, Holding }

/// <summary>Node 1 grants a lock for 10 s at a time. Nodes 2 and 3 ask for it again and again.</summary>
public class Lease : TimedProtocol<Node, Message>
{
    private const int Server = 1;
    private static readonly TimeSpan Term = TimeSpan.FromSeconds(10), Margin = TimeSpan.FromSeconds(1);

    public Lease() : base(nodes: 3) => (MaxDelay, ClockDrift, MaxCrashes) = (TimeSpan.FromSeconds(1), 0.1, 1);

    public override IReadOnlyList<Invariant<IReadOnlyList<Node>>> Invariants { get; } =
        [new("EXCLUSION", "at most one node holds the lock", nodes => nodes.Count(n => n == Node.Holding) <= 1)];

    /// <summary>The holder stops early, because the server's clock may be fast while its own is slow.</summary>
    protected virtual TimeSpan DriftAllowance => 2 * ClockDrift * Term;

    public override string NodeName(int node) => node == Server ? "the server" : "client";

    public override Step<Node, Send> Start(int node) => node == Server ? new(Node.Free, []) : Ask();

    /// <summary>The server has forgotten whether it granted the lock, so it waits as if it just had.</summary>
    public override Step<Node, Send> Restart(int node, Node state) => node == Server ? Reserve() : Ask();

    public override Step<Node, Send> Receive(int node, Node state, int from, Message message) => message switch
    {
        Message.Request when state == Node.Free => Reserve().Then(new Send(from, Message.Grant)),
        Message.Grant => Hold(Term - MaxDelay!.Value - DriftAllowance - Margin),
        Message.Expired when node == Server => new(Node.Free, []),
        Message.Expired or Message.Retry => Ask(),
        _ => new(state, []),
    };

    private static Step<Node, Send> Ask() =>
        new(Node.Waiting, [new(Server, Message.Request), SetTimer(Message.Retry, Term)]);

    private static Step<Node, Send> Reserve() => new(Node.Granted, [SetTimer(Message.Expired, Term)]);

    private static Step<Node, Send> Hold(TimeSpan time) =>
        new(Node.Holding, [CancelTimer(Message.Retry), SetTimer(Message.Expired, time)]);
}

/// <summary>A lease with a bug: its holder ignores clock drift.</summary>
public sealed class CarelessLease : Lease
{
    protected override TimeSpan DriftAllowance => TimeSpan.Zero;
}
