using System.Collections.Concurrent;

namespace Reference.Worlds.Groups;

/// <summary>Keeps one object for each state of a node, and what has been computed from it. A world's states combine few
/// states of each node, so the explorer rarely has to call a core. Many threads may use it.</summary>
/// <param name="live">Drops what can't matter: at any time, or late in a run, when a bound is used up.</param>
internal sealed class KnownNodes<TNode>(ulong seed, Func<TNode, bool, TNode> live, Func<TNode, bool> isSound)
    where TNode : class, IFingerprinted
{
    private readonly ConcurrentDictionary<TNode, Known> _byObject = new(ReferenceEqualityComparer.Instance);
    private readonly ConcurrentDictionary<ulong, Known> _byHash = new();
    private readonly ConcurrentDictionary<Question, object> _results = new();

    public Known this[TNode node]
    {
        get
        {
            if (_byObject.TryGetValue(node, out var known)) return known;
            var hash = Fingerprint.Of(node, seed);
            if (_byHash.TryGetValue(hash, out known)) return known;
            known = _byHash.GetOrAdd(hash, new Known(node, hash, HashOf(isLate: false), HashOf(true), isSound(node)));
            return _byObject[known.Node] = known;

            ulong HashOf(bool isLate) =>
                live(node, isLate) is var part && ReferenceEquals(part, node) ? hash : Fingerprint.Of(part, seed);
        }
    }

    /// <summary>Computes a result once for each state and key, so equal keys must mean the same.</summary>
    public TResult Once<TInput, TResult>(TNode node, object key, TInput input,
        Func<KnownNodes<TNode>, TNode, TInput, TResult> compute) where TResult : notnull
    {
        var question = new Question(this[node].Hash, key);
        return (TResult)(_results.TryGetValue(question, out var result) ? result
            : _results.GetOrAdd(question, compute(this, node, input)));
    }

    /// <param name="IsSound">Whether the invariants of this node alone hold.</param>
    public sealed record Known(TNode Node, ulong Hash, ulong EarlyHash, ulong LateHash, bool IsSound);

    private readonly record struct Question(ulong Node, object Key);
}
