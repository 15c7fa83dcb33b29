using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>A node's state or a message. One object stands for all equal values.</summary>
/// <remarks>Code can still tell equal values apart, by the order within a set or by reference. So a few such
/// <i>twins</i> are kept, and whatever was computed from the value is computed from each of them too.</remarks>
internal sealed class Known(object value, Shape shape)
{
    private const int MostTwins = 7;

    private readonly ulong _order = shape.Order, _identity = shape.Identity;
    private List<(object Value, ulong Order)>? _twins;
    private List<Action<object>>? _uses;

    public object Value => value;

    public ulong Hash { get; } = shape.Hash;

    public bool IsMutable { get; } = shape.IsMutable;

    public bool HasIdentity { get; } = shape.HasIdentity;

    public static ulong HashOf(ReadOnlySpan<Known?> values)
    {
        var hash = new Fingerprint(0);
        foreach (var each in values) hash.Add(each?.Hash ?? 0);
        return hash.Value;
    }

    /// <summary>Takes note of an equal value, and adds the work that this causes to <paramref name="due"/>.</summary>
    public void Meet(object twin, Shape its, Queue<Action> due)
    {
        if (!HasIdentity || (its.Order, its.Identity) == (_order, _identity)) return;
        if ((_twins ??= []).Count == MostTwins || _twins.Exists(known => known.Order == its.Order)) return;
        _twins.Add((twin, its.Order));
        foreach (var use in _uses ?? []) due.Enqueue(() => use(twin));
    }

    /// <summary>Has <paramref name="use"/> called with each twin, also with those that are yet to come.</summary>
    public void ForEachTwin(Action<object> use, Queue<Action> due)
    {
        if (!HasIdentity) return;
        (_uses ??= []).Add(use);
        foreach (var (twin, _) in _twins ?? []) due.Enqueue(() => use(twin));
    }

    public Shape Read() => new ShapeReader(null, 0, isStrict: true).Read(value, "");

    public override string ToString() => Read().ToString();
}
