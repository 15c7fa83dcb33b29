namespace Reference.Checking.Messaging;

/// <summary>All ways in which one sequential object can explain the operations so far, if each takes effect at one
/// moment between its beginning and its end.</summary>
/// <remarks>An operation that has ended is forgotten, so clients that go on for ever need only finitely many states.
/// Source: Herlihy and Wing, "Linearizability" (1990), section 4.3.</remarks>
internal sealed class Linearizations
{
    private const int Nobody = 0;

    private readonly IHandlers _handlers;
    private readonly ImmutableArray<Open> _open;
    private readonly List<Way> _ways;

    public Linearizations(IHandlers handlers, Known first) : this(handlers, [], [new(first, [])])
    {
    }

    /// <summary>Adds to the given ways those in which more of the open operations have taken effect.</summary>
    private Linearizations(IHandlers handlers, ImmutableArray<Open> open, IEnumerable<Way> ways)
    {
        (_handlers, _open, _ways) = (handlers, open, []);
        HashSet<ulong> seen = [];
        for (var next = new Queue<Way>(ways); next.TryDequeue(out var way);)
        {
            if (!seen.Add(Known.HashOf([way.Value, .. way.Results]))) continue;
            _ways.Add(way);
            for (var at = 0; at < open.Length; at++)
            {
                if (way.Results[at] is not null) continue;
                var applied = handlers.Take(Handler.Linearizable, Nobody, way.Value, message: open[at].Operation);
                next.Enqueue(new(applied.State, way.Results.SetItem(at, applied.Effects[0].Message)));
            }
        }
    }

    private sealed record Open(int Node, Known Operation, bool HasCrashed = false);

    /// <summary>The object's value, and the result of each open operation that has taken effect.</summary>
    private sealed record Way(Known Value, ImmutableArray<Known?> Results);

    public static Broken Property { get; } =
        new("LINEARIZABLE", "each operation takes effect at one moment between its beginning and its end", "");

    /// <summary>Why no way is left, or null.</summary>
    public string? Contradiction { get; private init; }

    public Linearizations After(int node, Effect effect) => Contradiction is not null ? this
        : effect.Kind == EffectKind.BeginOperation ? Begin(node, effect.Message)
        : End(node, effect.Message);

    public Known? OperationOf(int node) => OpenAt(node)?.Operation;

    public Linearizations AfterCrash(int node) => OpenAt(node) is not { } open ? this
        : new(_handlers, _open.Replace(open, open with { HasCrashed = true }), _ways);

    public ulong HashUnder(Renaming renaming)
    {
        var sum = 0ul;
        foreach (var way in _ways)
        {
            var ofWay = way.Value.Hash;
            for (var at = 0; at < _open.Length; at++)
            {
                var hash = new Fingerprint(Known.HashOf([_open[at].Operation, way.Results[at]]));
                hash.Add(renaming.Node(_open[at].Node));
                hash.Add(_open[at].HasCrashed);
                ofWay += hash.Value;
            }
            sum += new Fingerprint(ofWay).Value;
        }
        return sum;
    }

    private Open? OpenAt(int node) => _open.FirstOrDefault(open => open.Node == node);

    /// <summary>An operation that a crash has cut off stays open for good, as it may still take effect.</summary>
    private Linearizations Begin(int node, Known operation)
    {
        var others = OpenAt(node) switch
        {
            null => _open,
            { HasCrashed: true } old => _open.Replace(old, old with { Node = Nobody }),
            var old => throw new InvalidOperationException($"{_handlers.NameOf(node)} begins {operation} before its "
                + $"{old.Operation} has ended. A node has one operation at a time, and a retry begins no new one."),
        };
        return new(_handlers, others.Add(new(node, operation)),
            _ways.Select(way => way with { Results = way.Results.Add(null) }));
    }

    private Linearizations End(int node, Known result)
    {
        var client = _handlers.NameOf(node);
        var at = _open.IndexOf(OpenAt(node) ?? throw new InvalidOperationException($"{client} ends an operation "
            + $"with {result}, but has none open. Begin it with BeginOperation, and ignore a repeated answer."));
        var left = _ways.FindAll(way => way.Results[at] == result);
        return new(_handlers, _open.RemoveAt(at), left.Select(way => way with { Results = way.Results.RemoveAt(at) }))
        {
            Contradiction = left.Count > 0 ? null
                : $"{client}'s {_open[at].Operation} ends with {result}, but the operations so far allow only "
                    + string.Join(" or ", _ways.Select(way => way.Results[at]).OfType<Known>().Distinct()),
        };
    }
}
