namespace Reference.Checking.Messaging;

/// <summary>Derive from this class to check a protocol that depends on time. Its nodes set timers, their clocks drift,
/// messages arrive within a bound, and nodes crash and restart.</summary>
/// <typeparam name="TState">The immutable state of one node.</typeparam>
/// <typeparam name="TMessage">An immutable message, from another node or from a timer.</typeparam>
/// <param name="nodes">The number of nodes. Nodes are counted from 1.</param>
/// <remarks>Time is continuous, and a search covers every timing within the bounds, which are inclusive. Events of the
/// same instant happen in any order. A node handles an event in no time, and can't read a clock.</remarks>
public abstract class TimedProtocol<TState, TMessage>(int nodes) : Protocol<TState, TMessage>(
    nodes >= 1 ? nodes : throw new ArgumentOutOfRangeException(nameof(nodes), nodes, "Use at least 1 node."))
    where TState : notnull where TMessage : notnull
{
    /// <summary>The longest time that a message takes. The default, null, lets a message take any time.</summary>
    public TimeSpan? MaxDelay
    {
        get;
        init => field = value is not { } delay || IsInRange(delay) ? value : throw new ArgumentOutOfRangeException(
            nameof(MaxDelay), value, "Set MaxDelay to between 0 and 365 days, or to null for no bound.");
    }

    /// <summary>The fraction by which a timer may be early or late. With 0.1, a timer of 10 s fires after 9 to 11 s of
    /// real time. The default is 0.</summary>
    public double ClockDrift
    {
        get;
        init => field = value is >= 0 and < 1 ? value : throw new ArgumentOutOfRangeException(
            nameof(ClockDrift), value, "Set ClockDrift to a fraction from 0 to below 1, such as 0.05 for 5%.");
    }

    /// <summary>The most crashes in one run, of all nodes together. A node can crash at any moment between two events,
    /// and stays down for any time. The default is 0.</summary>
    public int MaxCrashes
    {
        get;
        init => field = value >= 0 ? value : throw new ArgumentOutOfRangeException(
            nameof(MaxCrashes), value, "Set MaxCrashes to 0 for no crashes, or to a small number such as 1.");
    }

    /// <summary>Returns what a crash leaves of a node's state, which is also what invariants see while the node is
    /// down. By default nothing is left, so this is the node's first state. Timers never survive.</summary>
    public virtual TState AfterCrash(int node, TState state) => Start(node).State;

    /// <summary>Starts a node again, with the state that <see cref="AfterCrash"/> has left. By default, the node keeps
    /// that state, and repeats the messages and timers of its first start.</summary>
    public virtual Step<TState, Send> Restart(int node, TState state) => Start(node) with { State = state };

    /// <summary>Returns the effect that sets a timer. When the timer fires, the node receives the message from itself.
    /// If the node has a running timer with an equal message, the new timer replaces it.</summary>
    /// <param name="message">What the node receives, and the name of the timer.</param>
    /// <param name="duration">The time until the timer fires, by the node's own clock.</param>
    protected static Send SetTimer(TMessage message, TimeSpan duration) => IsInRange(duration)
        ? new(EffectKind.Timer, message) { Duration = duration }
        : throw new ArgumentOutOfRangeException(nameof(duration), duration,
            $"Set the timer {message} to between 0 and 365 days, or stop it with CancelTimer.");

    /// <summary>Returns the effect that stops the node's timer with an equal message, if one is running.</summary>
    protected static Send CancelTimer(TMessage message) => new(EffectKind.Timer, message);

    private protected override Stage MakeStage(string name)
    {
        var handlers = Handlers<TState, TMessage>.SharedAmongRuns(this);
        return NetworkStage.Of(name, Nodes, () => new TimedNetwork<TState, TMessage>(handlers()));
    }

    private protected override NetworkState Simulate(Handlers<TState, TMessage> handlers, bool isReduced) =>
        new TimedNetwork<TState, TMessage>(handlers, isReduced);

    private protected override bool HasReductions => true;

    private static bool IsInRange(TimeSpan time) => time >= TimeSpan.Zero && time <= TimeSpan.FromDays(365);
}
