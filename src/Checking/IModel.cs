namespace Reference.Checking;

/// <summary>Implement this interface to check your protocol with <see cref="Explorer"/>. Your model says in which
/// states a run can begin, and which states can follow each state.</summary>
/// <typeparam name="TState">An immutable state. A small struct is fastest, but any object will do.</typeparam>
/// <remarks>The explorer calls a model from several threads at once. <see cref="Expand"/> must always offer the same
/// next states in the same order, and the explorer calls it again to check that.</remarks>
public interface IModel<TState>
{
    /// <summary>The names of the kinds of event, such as "crash". The explorer reports how many events of each kind
    /// happened.</summary>
    IReadOnlyList<string> Kinds { get; }

    /// <summary>The names of situations that must each occur in at least one run, such as "a leader is elected". If one
    /// of them never occurs, the model tests too little.</summary>
    /// <remarks>In <see cref="Successors{TState}.Add"/>, bit i of <c>reached</c> stands for situation i.</remarks>
    IReadOnlyList<string> Goals => [];

    /// <summary>The names of the limits that keep the number of states finite, such as a maximum number of crashes. The
    /// explorer counts how often each limit prevents an event.</summary>
    IReadOnlyList<string> Limits => [];

    /// <summary>The states in which a run of your protocol can begin.</summary>
    IEnumerable<TState> Initial { get; }

    /// <summary>Returns a hash of a state. The explorer uses this hash to recognise states that it has already
    /// visited.</summary>
    /// <remarks>Equal states must have the same hash, also in another process. The model chooses the seed.</remarks>
    ulong Fingerprint(in TState state);

    /// <summary>Calls <c>to.Add</c> once for every state that can come directly after the given state.</summary>
    void Expand(in TState state, Successors<TState> to);

    /// <summary>Returns the invariant that is false in this state, or null if all invariants are true.</summary>
    /// <remarks>The explorer calls this method for each distinct state. If the invariant is about a step, report
    /// it with <see cref="Successors{TState}.Add"/> instead.</remarks>
    Broken? Judge(in TState state) => null;

    /// <summary>Computes the state after an event. Returns false if the event can't happen in the given
    /// state.</summary>
    /// <remarks>Only models that call <see cref="Successors{TState}.Pass"/> need this method. The model may use the
    /// <see cref="Successors{TState}.Scratch"/> of <paramref name="by"/>.</remarks>
    bool TryTake(in TState state, Move move, Successors<TState> by, out TState next)
    {
        next = state;
        return false;
    }

    /// <summary>Returns whether a node is partway through a sequence of steps that other nodes can't interrupt. The
    /// exhaustive search doesn't store such intermediate states.</summary>
    /// <remarks>See <see cref="Successors{TState}.Pass"/>.</remarks>
    bool IsPassing(in TState state) => false;
}

/// <summary>Receives the states that can follow a given state. Your model reports each of these states with
/// <c>Add</c>.</summary>
public abstract class Successors<TState>
{
    /// <summary>Tells the search about a state that can directly follow the current state.</summary>
    /// <param name="move">The event that leads to the next state.</param>
    /// <param name="next">The state after the event.</param>
    /// <param name="broken">The invariant that this step breaks, or null.</param>
    /// <param name="reached">The situations of <see cref="IModel{TState}.Goals"/> that this step reaches. Bit i stands
    /// for situation i.</param>
    public abstract void Add(Move move, in TState next, Broken? broken = null, ulong reached = 0);

    /// <summary>Adds the state <c>next</c> to the exhaustive search as a temporary state, which is checked but not
    /// stored. Use this method when a node is in the middle of its work, and has done nothing yet that other nodes
    /// could notice.</summary>
    /// <remarks>The explorer checks such a state and continues from it at once, but neither counts nor stores it. Runs
    /// in which another node moves first aren't lost. The explorer finds them where this node takes the same step
    /// later.</remarks>
    public abstract void Pass(Move move, in TState next, ulong reached = 0);

    /// <summary>Your model can store any object here, for example a cache. Each thread of the explorer has an object of
    /// its own.</summary>
    public object? Scratch { get; set; }

    /// <summary>Tells the search that a limit, such as a maximum number of crashes, prevented an event. The parameter
    /// is the index of this limit in <c>IModel.Limits</c>.</summary>
    public abstract void Limited(int limit);
}
