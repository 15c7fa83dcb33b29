using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Remembers the steps of controllers, since a search takes the same one beside many states of the
/// replicas. Equal states share one object, so a look-up needn't read them.</summary>
internal sealed class ControllerSteps(ulong seed)
{
    private readonly Interned<ControllerState> _states = new(seed);
    private readonly ConcurrentDictionary<Key, Checked> _known = new();

    public Checked Of(Controller core, ControllerState state, Input input, Func<Checked> take)
    {
        var key = new Key(core, state, Fingerprint.Of(input, seed));
        if (_known.TryGetValue(key, out var known)) return known;
        var step = take();
        return _known.GetOrAdd(key, step with { State = _states.Of(step.State).Value });
    }

    /// <summary>What a search needs of a <see cref="Nodes.ControllerStep"/>.</summary>
    public sealed record Checked(ControllerState State, ImmutableArray<Effect> ToStore,
        ImmutableArray<RequestInFlight> ToBrokers, BrokerSet Closed, string? Ignored, Breach? Breach);

    private readonly record struct Key(Controller Core, ControllerState State, ulong Input)
    {
        public bool Equals(Key other) =>
            Core == other.Core && ReferenceEquals(State, other.State) && Input == other.Input;

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(State) ^ (int)Input;
    }
}
