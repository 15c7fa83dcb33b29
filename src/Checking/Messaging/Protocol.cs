namespace Reference.Checking.Messaging;

/// <summary>Derive from this class to check a protocol whose nodes exchange messages. You write only what a node does.
/// The simulated network delivers messages in any order, and can also lose and repeat them.</summary>
/// <typeparam name="TState">The immutable state of one node.</typeparam>
/// <typeparam name="TMessage">An immutable message. Diagrams show the result of its <c>ToString</c>.</typeparam>
/// <param name="nodes">The number of nodes. Nodes are counted from 1.</param>
/// <remarks>States and messages are compared by value: field by field, and collections by their items. A step must
/// depend only on its arguments, and change nothing in place. Otherwise the check throws an exception that names the
/// field or call. For timers and crashes, derive from <see cref="TimedProtocol{TState, TMessage}"/>.</remarks>
public abstract class Protocol<TState, TMessage>(int nodes) where TState : notnull where TMessage : notnull
{
    /// <summary>Asks the network to carry a message to a node.</summary>
    /// <remarks>Like every effect, it does nothing unless a step returns it.</remarks>
    public sealed record Send
    {
        public Send(int To, TMessage Message) : this(EffectKind.Message, Message) => this.To = To;

        internal Send(EffectKind kind, TMessage message)
        {
            (Kind, Message) = (kind, message);
            MadeEffects.Note(this);
        }

        public int To { get; init; }

        public TMessage Message { get; init; }

        internal EffectKind Kind { get; }

        /// <summary>The time to which the timer is set, or null to cancel it.</summary>
        internal TimeSpan? Duration { get; init; }

        public void Deconstruct(out int To, out TMessage Message) => (To, Message) = (this.To, this.Message);
    }

    public int Nodes => nodes;

    /// <summary>Whether the network may lose any message between two nodes.</summary>
    public bool LosesMessages { get; init; }

    /// <summary>Whether a message between two nodes may arrive any number of times, or twice in a protocol with time.
    /// </summary>
    public bool RepeatsMessages { get; init; }

    /// <summary>The conditions that must always hold. Each condition can examine the states of all nodes.</summary>
    public abstract IReadOnlyList<Invariant<IReadOnlyList<TState>>> Invariants { get; }

    /// <summary>The conditions that every fair run must meet at least once. In a fair run, faults stop at some time,
    /// each message that isn't lost arrives, and each timer that isn't stopped fires.</summary>
    public virtual IReadOnlyList<ProgressProperty<IReadOnlyList<TState>>> Eventually => [];

    /// <summary>Pairs of conditions. Whenever the first is true in a fair run, the second must be true then or later.
    /// </summary>
    public virtual IReadOnlyList<LeadsToProperty<IReadOnlyList<TState>>> LeadsTo => [];

    /// <summary>The conditions that must be true in every fair run from some time on, and then stay true.</summary>
    public virtual IReadOnlyList<ProgressProperty<IReadOnlyList<TState>>> EventuallyAlways => [];

    /// <summary>The conditions that at least one run must meet.</summary>
    public virtual IReadOnlyList<Reachable<IReadOnlyList<TState>>> Sometimes => [];

    /// <summary>The object that must explain the results of all operations, or null. Clients report their operations
    /// with <see cref="BeginOperation"/> and <see cref="EndOperation"/>.</summary>
    public virtual SequentialObject<TMessage>? Linearizable => null;

    /// <summary>Up to six nodes that are interchangeable. A search visits only one of the states that differ in which
    /// of them is which, and refuses a protocol that treats them differently.</summary>
    public virtual IReadOnlyList<int> SymmetricNodes => [];

    /// <summary>The nodes that are meant to do nothing, such as one that stands for a dead server. A search refuses any
    /// other node that never receives a message and never has an effect.</summary>
    public virtual IReadOnlyList<int> IdleNodes => [];

    /// <summary>Returns what reports call a node, such as "the coordinator". Nodes that share a name get their numbers
    /// added to it.</summary>
    public virtual string NodeName(int node) => $"node {node}";

    /// <summary>Returns the first state of a node, and the first messages that the node sends.</summary>
    public abstract Step<TState, Send> Start(int node);

    /// <summary>Handles a message at a node. Returns the node's new state, and the messages that the node sends in
    /// response.</summary>
    public abstract Step<TState, Send> Receive(int node, TState state, int from, TMessage message);

    /// <summary>For <see cref="SymmetricNodes"/>: returns the state with <paramref name="rename"/> applied to each
    /// number of a node in it.</summary>
    public virtual TState RenameState(TState state, Func<int, int> rename) => state;

    /// <summary>Like <see cref="RenameState"/>, for a message that contains numbers of nodes.</summary>
    public virtual TMessage RenameMessage(TMessage message, Func<int, int> rename) => message;

    /// <summary>Visits every state of the protocol, and prints the result. If a property is broken or a node throws
    /// an exception, the method draws a shortest run that ends in this failure.</summary>
    /// <remarks>A long search prints its progress every five seconds. It also says what keeps growing, as does a search
    /// that a bound has stopped.</remarks>
    /// <exception cref="InvalidOperationException">The protocol changes something in place or isn't deterministic, or
    /// it would pass only because the check is empty, as when a node never acts.</exception>
    public Exploration Explore(TextWriter output, Bounds? bounds = null)
    {
        var world = ToWorld(GetType().Name);
        var explored = Search(world.Name, new(Seed: 0, Reduced: true, bounds ?? new()), output).Run();
        if (explored.Violation is { } violation) world.Tell(violation, output);
        else output.WriteLine($"{world.Name}: {explored}");
        return explored;
    }

    /// <summary>Serves a page on which you can step through the protocol, and follow what a search finds. Prints the
    /// page's address, which only this machine can reach, and then waits.</summary>
    /// <param name="output">By default, the console.</param>
    /// <param name="port">0 takes any free port.</param>
    /// <param name="bounds">Those of the search. By default it stops after a million states.</param>
    /// <param name="stop">Makes the method return.</param>
    /// <exception cref="IOException">The port can't be used.</exception>
    public void Show(TextWriter? output = null, int port = 0, Bounds? bounds = null,
        CancellationToken stop = default) =>
        Site(GetType().Name, output ?? Console.Out).Serve(port, bounds ?? new(ProtocolSite.MaxStates), [], stop);

    /// <summary>Returns a simulation of this protocol for the commands <c>explore</c>, <c>walk</c>, <c>replay</c> and
    /// <c>show</c>. Users select the simulation by the given name.</summary>
    /// <remarks>A search of this simulation prints its progress and what keeps growing to standard error.</remarks>
    public ExploredWorld ToWorld(string name) => new(name, $"{GetType().Name} with {nodes} nodes",
        request => Search(name, request, Console.Error).Run(), _ => MakeStage(name))
    {
        MakeUnreduced = HasReductions ? _ => MakeStage(name) : null,
        Show = (port, bounds, run) => Site(name, Console.Out).Serve(port, bounds, run, default),
    };

    private protected virtual bool HasReductions => LosesMessages || RepeatsMessages || SymmetricNodes.Count > 0;

    private protected virtual Stage MakeStage(string name)
    {
        var handlers = Handlers<TState, TMessage>.SharedAmongRuns(this);
        return NetworkStage.Of(name, nodes, () => new Network<TState, TMessage>(handlers()));
    }

    private protected virtual NetworkState Simulate(Handlers<TState, TMessage> handlers, bool isReduced) =>
        new Network<TState, TMessage>(handlers, isReduced);

    private NetworkSearch Search(string name, ExplorationRequest request, TextWriter progress)
    {
        var handlers = new Handlers<TState, TMessage>(this, request.Seed);
        return new(name, isReduced => Simulate(handlers, isReduced), request, progress);
    }

    private ProtocolSite Site(string name, TextWriter output) => new(name, Simulate(new(this), isReduced: false),
        bounds => Search(name, new(Seed: 0, Reduced: true, bounds), output), output);

    /// <summary>Returns the effect by which a client reports that it begins an operation of <see cref="Linearizable"/>.
    /// It sends nothing. A node has one operation at a time.</summary>
    protected static Send BeginOperation(TMessage operation) => new(EffectKind.BeginOperation, operation);

    /// <summary>Returns the effect by which a client reports the result of its operation.</summary>
    protected static Send EndOperation(TMessage result) => new(EffectKind.EndOperation, result);

    /// <summary>Addresses a message to every node, including its sender.</summary>
    protected ImmutableArray<Send> ToAll(TMessage message) =>
        [.. Enumerable.Range(1, nodes).Select(node => new Send(node, message))];
}
