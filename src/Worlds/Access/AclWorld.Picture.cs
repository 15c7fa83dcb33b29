using Reference.Checking;
using Reference.Replication.Access;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Access;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record AclWorld : IPlayable<AclWorld>, IComparableWorld<AclWorld>
{
    private const int EnsembleNode = 1, BrokerNode = 2;

    private static readonly string[] Requests =
    [
        "fetches as a follower", "sends a transactional batch without a transactional id",
        $"sends a batch for the transactional id {AclSetup.TransactionalId}",
    ];

    ulong IComparableWorld<AclWorld>.StateHash => Fingerprint(0);

    public Picture Draw() => new(
    [
        new("the ensemble", "Z", NodeRole.Store, $"has {Words.Count(Latest.Notes.Length - _expiredNotes, "note")}")
        {
            Disk = Blocks(Latest.Acls),
        },
        new("the broker", "B", NodeRole.Follower, _broker.IsOpen ? "serves clients" : "loads the ACLs")
        {
            Memory = Blocks(_broker.Cache.InForce),
        },
        .. _writers.Select((writer, at) => new NodePicture($"writer {at + 1}", $"W{at + 1}", NodeRole.Client,
            writer.Number < _setup.Scripts[at].Length ? $"wants to {Text(EditOf(at))}" : "has finished")),
    ], []);

    public string Dump() => $"in force: {Text(_broker.Cache.InForce)}\ndraft: {Text(_broker.Cache.Draft)}\n"
        + $"notes: {string.Join(", ", Latest.Notes.Select(Text))}\nfence: version {Latest.Fence}";

    public IEnumerable<Move> Offer() => Unlimited().ListMoves();

    public AclWorld? Play(Move move) => Unlimited().After(move) is { } after
        ? after with { _faults = Math.Min(after._faults, _faults) }
        : null;

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public Verdict? Explain() => Breach?.Verdict;

    public IEnumerable<RunEvent> Tell(AclWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Cause CauseOf(Move move) => move.Kind switch
    {
        Edit => AtWriter(move, _writers[move.Owner].Pending is [WriteZnodes write, ..]
            ? write.Znodes.IsEmpty ? "writes its note" : "writes its change"
            : $"reads the znode to {Text(EditOf(move.Owner))}"),
        Hear => AtBroker("hears of a new note"),
        CountNotes => AtBroker(_broker.Pending is ReadNotes { Syncs: true } ? "syncs, and counts the notes"
            : "reads the new notes"),
        ReadZnode => AtBroker($"reads the znode of {Text(Unread[move.Detail])}"),
        CatchUp => Cause.At(EnsembleNode, "the ensemble", "brings the broker's server up to date"),
        Ask => AtBroker($"hears from Alice, who {Requests[move.Detail]}"),
        LoseResponse => AtWriter(move,
            $"gets no response to a write that {(move.Detail == 1 ? "succeeds" : "is lost")}", ChoiceKind.OtherFault),
        CrashWriter => AtWriter(move, "crashes, and gives up its edit", ChoiceKind.OtherFault),
        Restart => AtBroker("restarts", ChoiceKind.OtherFault),
        Reconnect => AtBroker("gets a new session"
            + (move.Detail == 0 ? "" : $" with a server that lacks {Words.Count(move.Detail, "write")}"),
            ChoiceKind.OtherFault),
        _ => Cause.At(EnsembleNode, "the ensemble", "loses its notes", ", which have expired", ChoiceKind.OtherFault),
    };

    AclWorld IComparableWorld<AclWorld>.WithoutBugs() => this with { _cores = Cores.Of(Rules.Correct) };

    AclWorld? IComparableWorld<AclWorld>.Force(Move move) => Play(move);

    IEnumerable<DiagramRow> IComparableWorld<AclWorld>.ChangesSince(AclWorld before)
    {
        var (stored, enforced) = (Text(Latest.Acls), Text(_broker.Cache.InForce));
        if (stored != Text(before.Latest.Acls)) yield return new(EnsembleNode, $"stores {stored}");
        if (Latest.Notes.Length > before.Latest.Notes.Length) yield return new(EnsembleNode, "creates a note");
        if (_broker.IsOpen && !before._broker.IsOpen) yield return new(BrokerNode, "opens its ports");
        if (_broker.IsOpen && (!before._broker.IsOpen || enforced != Text(before._broker.Cache.InForce)))
            yield return new(BrokerNode, $"enforces {enforced}");
        foreach (var row in _said) yield return row;
    }

    private static int NodeOfWriter(int at) => BrokerNode + 1 + at;

    private static Cause AtBroker(string does, ChoiceKind kind = ChoiceKind.Act) =>
        Cause.At(BrokerNode, "the broker", does, kind: kind);

    private static Cause AtWriter(Move move, string does, ChoiceKind kind = ChoiceKind.Act) =>
        Cause.At(NodeOfWriter(move.Owner), $"writer {move.Owner + 1}", does, kind: kind);

    private static ImmutableArray<Block> Blocks(AclTable acls) =>
        [.. acls.Acls.Select(acl => new Block(BlockKind.Other, Text(acl)))];

    private static string Text(AclTable acls) =>
        acls.Resources.IsEmpty ? "no ACLs" : Words.List(acls.Acls.Select(acl => $"“{Text(acl)}”"));

    /// <summary>Most ACLs here are about reading, which therefore goes without saying.</summary>
    private static string Text(Acl acl) => $"{Text(acl.Entry.Permission)} {Text(acl.Entry.Principal)} "
        + (acl.Entry.Operation == AclOperation.Read ? "" : $"{acl.Entry.Operation} ") + $"on {Text(acl.Resource)}";

    private static string Text(AclEdit edit) => edit.Added is [var added] ? Text(added)
        : edit.Filters[0].Principal is { } principal ? $"revoke {Text(principal)} on {Text(edit.Resources[0])}"
        : $"remove all ACLs of {Text(edit.Resources[0])}";

    private static string Text(ResourcePattern resource) =>
        resource.Kind == PatternType.Prefixed ? $"{resource.Name}…" : resource.Name;

    private static string Text(AclPermission permission) => permission == AclPermission.Allow ? "allow" : "deny";

    private static string Text(string principal) =>
        principal == AclEntry.Everyone ? "everyone" : Words.Capital(principal.Split(':')[1]);

    private AclWorld Unlimited() => _faults > 0 ? this : this with { _faults = 1 };

    private AclWorld Says(int node, string text) => this with { _said = _said.Add(new(node, text)) };
}
