namespace Reference.Checking.Messaging;

/// <summary>Derive from this class to check a protocol whose nodes exchange messages. You write only what a node does.
/// The simulated network delivers each message at most once, in any order.</summary>
/// <typeparam name="TState">The immutable state of one node.</typeparam>
/// <typeparam name="TMessage">An immutable message. Diagrams show the result of its <c>ToString</c>.</typeparam>
/// <param name="nodes">The number of nodes. Nodes are counted from 1.</param>
/// <remarks>States and messages are compared by value: field by field, and collections by their items. A step must
/// depend only on its arguments, and change nothing in place. Otherwise the check throws an exception that names the
/// field or call. For timers and crashes, derive from <see cref="TimedProtocol{TState, TMessage}"/>.</remarks>
public abstract class Protocol<TState, TMessage>(int nodes) where TState : notnull where TMessage : notnull
{
    /// <summary>Asks the network to carry a message to a node.</summary>
    public sealed record Send(int To, TMessage Message)
    {
        /// <summary>Whether this effect sets or cancels one of the node's own timers, and sends nothing.</summary>
        internal bool IsForTimer { get; init; }

        /// <summary>The time to which the timer is set, or null to cancel it.</summary>
        internal TimeSpan? Duration { get; init; }
    }

    public int Nodes => nodes;

    /// <summary>The conditions that must always hold. Each condition can examine the states of all nodes.</summary>
    public abstract IReadOnlyList<Invariant<IReadOnlyList<TState>>> Invariants { get; }

    /// <summary>Returns the first state of a node, and the first messages that the node sends.</summary>
    public abstract Step<TState, Send> Start(int node);

    /// <summary>Handles a message at a node. Returns the node's new state, and the messages that the node sends in
    /// response.</summary>
    public abstract Step<TState, Send> Receive(int node, TState state, int from, TMessage message);

    /// <summary>Visits every state of the protocol, and prints the result. If an invariant is broken or a node throws
    /// an exception, the method draws a shortest run that ends in this failure.</summary>
    /// <remarks>A long search prints its progress every five seconds. It also says what keeps growing, as does a search
    /// that a bound has stopped.</remarks>
    /// <exception cref="InvalidOperationException">The protocol changes something in place, or isn't deterministic.
    /// </exception>
    public Exploration Explore(TextWriter output, Bounds? bounds = null)
    {
        var world = ToWorld(GetType().Name);
        var explored = Search(world.Name, new(Seed: 0, Reduced: true, bounds ?? new()), output);
        if (explored.Violation is { } violation) world.Tell(violation, output);
        else output.WriteLine($"{world.Name}: {explored}");
        return explored;
    }

    /// <summary>Returns a simulation of this protocol for the commands <c>explore</c>, <c>walk</c> and <c>replay</c>.
    /// Users select the simulation by the given name.</summary>
    /// <remarks>A search of this simulation prints its progress and what keeps growing to standard error.</remarks>
    public ExploredWorld ToWorld(string name) => new(name, $"{GetType().Name} with {nodes} nodes",
        request => Search(name, request, Console.Error), _ => MakeStage(name))
    {
        MakeUnreduced = HasReductions ? _ => MakeStage(name) : null,
    };

    private protected virtual bool HasReductions => false;

    private protected virtual Stage MakeStage(string name)
    {
        var handlers = Handlers<TState, TMessage>.SharedAmongRuns(this);
        return new Stage<Network<TState, TMessage>>(() => new(handlers())) { World = name, Nodes = nodes };
    }

    private protected virtual Exploration Search(string name, ExplorationRequest request, TextWriter progress) =>
        NetworkSearch.Run(name, new Network<TState, TMessage>(new Handlers<TState, TMessage>(this, request.Seed)),
            request, progress);

    /// <summary>Addresses a message to every node, including its sender.</summary>
    protected ImmutableArray<Send> ToAll(TMessage message) =>
        [.. Enumerable.Range(1, nodes).Select(node => new Send(node, message))];
}
