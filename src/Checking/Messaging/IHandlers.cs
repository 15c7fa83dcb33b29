namespace Reference.Checking.Messaging;

/// <summary>A user's protocol, without its types.</summary>
internal interface IHandlers
{
    int Nodes { get; }

    bool LosesMessages { get; }

    bool RepeatsMessages { get; }

    IReadOnlyList<int> SymmetricNodes { get; }

    IReadOnlyList<int> IdleNodes { get; }

    /// <summary>The invariants. Here and in the other properties, the facts are empty.</summary>
    IEnumerable<Broken> Always { get; }

    IReadOnlyList<Broken> Sometimes { get; }

    IReadOnlyList<(ProgressKind Kind, Broken Property)> Progress { get; }

    /// <summary>The first value of the linearizable object, or null if there is none.</summary>
    Known? FirstValue { get; }

    /// <summary>Each distinct step so far.</summary>
    IEnumerable<(Call Call, Outcome Outcome)> Steps { get; }

    /// <summary>The user's names of the nodes, or null if there are none.</summary>
    IReadOnlyList<string>? Names { get; }

    string NameOf(int node) => Names?[node - 1] ?? $"node {node}";

    Outcome Take(Handler handler, int node, Known? state = null, int from = 0, Known? message = null);

    Judgement Judge(Known[] nodes);

    Known Rename(Known value, bool isState, Func<int, int> rename);
}

/// <summary>The members of a protocol that take a step. <c>Linearizable</c> applies an operation to a value, and its
/// only effect is the result.</summary>
internal enum Handler { Start, Receive, AfterCrash, Restart, Linearizable }

internal readonly record struct Call(Handler Handler, int Node, Known? State, int From, Known? Message);

/// <summary>The members of a protocol that list progress properties.</summary>
internal enum ProgressKind { Eventually, LeadsTo, EventuallyAlways }

internal enum EffectKind { Message, Timer, BeginOperation, EndOperation }

internal sealed record Effect(EffectKind Kind, int To, Known Message, TimeSpan? Duration)
{
    public bool IsOperation => Kind >= EffectKind.BeginOperation;
}

internal sealed class Outcome(Known state, Effect[] effects)
{
    public Known State => state;

    public Effect[] Effects => effects;

    public uint Uses { get; set; }

    public bool HasEffectsOf(Outcome other) => InOneOrder().SequenceEqual(other.InOneOrder());

    public override string ToString() =>
        $"{state} and [{string.Join(", ", effects.Select(e => $"{e.Message}{(e.To > 0 ? $" to {e.To}" : "")}"))}]";

    /// <summary>The order matters only among operations and among the effects for one timer, and there the sort keeps
    /// it.</summary>
    private IEnumerable<Effect> InOneOrder() => effects.OrderBy(e => (e.To, e.IsOperation ? 0 : e.Message.Hash));
}

/// <summary>The first invariant that the nodes' states break, and a bit for each other property that they meet.
/// </summary>
/// <param name="Begun">The progress properties for which these states begin a wait, unless they also meet them.</param>
internal readonly record struct Judgement(Broken? Broken, ulong Sometimes, ulong Met, ulong Begun)
{
    /// <summary>Names a property on which two judgements differ.</summary>
    public string DifferenceTo(Judgement other, IHandlers of) =>
        Broken != other.Broken ? $"the invariant {(other.Broken ?? Broken)!.Invariant}"
        : Sometimes != other.Sometimes ? $"\"{of.Sometimes[LowestBit(Sometimes ^ other.Sometimes)].Claim}\""
        : $"the property {of.Progress[LowestBit(Met ^ other.Met | Begun ^ other.Begun)].Property.Invariant}";

    public bool Reaches(int sometimes) => (Sometimes >> sometimes & 1) != 0;

    public bool Meets(int progress) => (Met >> progress & 1) != 0;

    public bool Begins(int progress) => (Begun >> progress & 1) != 0;

    private static int LowestBit(ulong bits) => (int)ulong.TrailingZeroCount(bits);
}
