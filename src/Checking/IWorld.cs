namespace Reference.Checking;

/// <summary>One event in a simulation, for example a message that arrives, a write that reaches the disk, an alarm or a
/// crash.</summary>
/// <param name="Kind">The kind of event, as an index into <see cref="IWorld{TSelf}.Kinds"/>.</param>
/// <param name="Owner">The node where the event happens, counted from 0. Coyote can give each node a task that carries
/// out the node's events.</param>
/// <param name="Other">A second number that each simulation defines, for example the node that sent the
/// message.</param>
/// <param name="Detail">A third number that each simulation defines.</param>
public readonly record struct Move(int Kind, int Owner, int Other = 0, int Detail = 0)
{
    /// <summary>Formats this event as text, such as "deliver at node 2". The text counts nodes from 1. If the field
    /// <c>Other</c> or <c>Detail</c> isn't 0, the text ends with the values of both fields, as in "deliver at node 2
    /// (1, 0)".</summary>
    public string Name(IReadOnlyList<string> kinds) =>
        $"{kinds.ElementAtOrDefault(Kind)?.TrimStart('!') ?? $"event {Kind}"} at node {Owner + 1}"
        + (Other == 0 && Detail == 0 ? "" : $" ({Other}, {Detail})");
}

/// <summary>An invariant that a run has broken, with the facts that contradict this invariant.</summary>
public sealed record Broken(string Invariant, string Claim, string Facts)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Invariant}: {Claim} ({Facts})";
}

/// <summary>A simulation of your state machines, with a network, disks and faults. Implement this interface to check
/// your state machines with random runs or with the explorer.</summary>
/// <remarks>The object is immutable, so many different runs can continue from the same state.</remarks>
public interface IWorld<TSelf> where TSelf : class, IWorld<TSelf>
{
    /// <summary>A name for each kind of event that can happen in the simulation. The names of faults begin with
    /// '!'.</summary>
    static abstract IReadOnlyList<string> Kinds { get; }

    /// <summary>The names of situations that must each occur in at least one run, such as "a leader is elected". If one
    /// of them never occurs, the simulation tests too little.</summary>
    static abstract IReadOnlyList<string> Goals { get; }

    /// <summary>Finds all events that can happen in the present state, and adds these events to the given
    /// list.</summary>
    void Moves(List<Move> moves);

    /// <summary>Carries out an event, and returns the new state of the simulation. Returns null if the event can't
    /// happen now.</summary>
    /// <remarks>An event can become impossible when earlier events are removed from a run.</remarks>
    TSelf? After(Move move);

    /// <summary>The invariant that the last event broke, or null.</summary>
    [NotInFingerprint("a run ends when an invariant is broken")]
    Broken? Broken { get; }

    /// <summary>A bit mask of the coverage goals that this run has reached so far. Bit i stands for
    /// <c>Goals[i]</c>.</summary>
    [NotInFingerprint("it says how a state was reached, not what may come next")]
    ulong Reached { get; }

    /// <summary>Describes in words what the last event did. For example, <c>1→2 PING</c> says that the message PING
    /// from node 1 has arrived at node 2.</summary>
    [NotInFingerprint("text for people")]
    IReadOnlyList<string> Trail { get; }

    /// <summary>Whether this state of the simulation is only temporary, because a node has begun some work that other
    /// nodes must not interrupt. The exhaustive search doesn't store temporary states.</summary>
    /// <remarks>See <see cref="Successors{TState}.Pass"/>.</remarks>
    bool IsPassing => false;

    /// <summary>Returns a hash of the whole state of the simulation. The explorer treats two states with the same hash
    /// as one state.</summary>
    /// <remarks>The hash must include any record of past events that the invariants read.</remarks>
    ulong Fingerprint(ulong seed);
}

/// <summary>A random number generator (splitmix64). With the same seed, it returns the same numbers on every
/// machine.</summary>
public struct Draws(ulong seed)
{
    private ulong _state = seed;

    /// <summary>Returns 64 random bits.</summary>
    public ulong Next()
    {
        var z = _state += 0x9E3779B97F4A7C15;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }

    /// <summary>Returns a random whole number from 0 to <c>bound</c> − 1.</summary>
    public int Below(int bound) => (int)(((Next() >> 32) * (ulong)bound) >> 32);
}
