using Reference.Checking;
using Reference.Replication.Admission;
using Reference.Specifications.Events;

namespace Reference.Specifications.Partitions;

/// <summary>An operator changes feature levels, and starts brokers of other releases or with old log folders.</summary>
internal sealed class UpgradeWorld(EnsembleCheck check) : RandomWorld<UpgradeWorld>, IWorld<UpgradeWorld>
{
    private const string TooOld = "a broker is too old", Leftover = "a folder is refused";

    /// <summary>The highest levels in Kafka 4.3, whose tools and clients interpret ours.</summary>
    private static readonly ImmutableSortedDictionary<string, short> Defined =
        ImmutableSortedDictionary.CreateRange<string, short>([new("group.version", 1), new("transaction.version", 2)]);

    private static readonly ImmutableArray<RandomEvent<UpgradeWorld>> Events =
    [
        new("an operator asks for a level", w => w.Update()),
        new("a broker of another release starts", w => w.StartRelease()),
        new("a broker starts with an old folder", w => w.StartWithFolder()),
        new("a broker without partitions connects", w => w.Connect()),
    ];

    private FinalizedFeatures _stored = null!;

    /// <summary>The level of each feature, as its operator has set it.</summary>
    private ImmutableSortedDictionary<string, short> _wanted = Defined;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [TooOld, Leftover];

    protected override void Start() => (_stored, _wanted) =
        Dice.OneIn(2) ? (FinalizedFeatures.Newest, Defined) : (FinalizedFeatures.None, Defined.Clear());

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move)
    {
        Events.Take(this, move);
        Require("CTRL-FEATURE-1", "brokers use the levels that were set, and the znode lists only features that are on",
            Feature.All.All(feature => _stored.LevelOf(feature) == _wanted.GetValueOrDefault(feature.Name))
            && _stored.Levels.Values.All(level => level > 0));
    }

    private void Update()
    {
        var (name, hasRoles) = (Dice.AnyIn([.. Defined.Keys, MetadataVersion.Name, "share.version"]), Dice.OneIn(2));
        var level = (short)Dice.Near(name == MetadataVersion.Name ? MetadataVersion.Level : Dice.Below(3));
        var change = new FeatureChange(name, level, (UpgradeType)Dice.AnyOf(0, 1, 1, 2, 3, 4));
        var (why, old) = (change.WhyInvalid(_stored, hasRoles), _wanted.GetValueOrDefault(name));
        Note(() => $"at level {old}, {change} gets: {why ?? "success"}");
        var exists = Defined.TryGetValue(name, out var highest) && level >= 0 && level <= highest;
        var matchesType = level == old || (level > old) == (change.Type == UpgradeType.Upgrade);
        Require("CTRL-FEATURE-3", "UpdateFeatures accepts exactly the defined levels that fit its upgrade type",
            (why is null) == (Enum.IsDefined(change.Type) && ((exists && matchesType)
                || (hasRoles && (name, level) == (MetadataVersion.Name, MetadataVersion.Level)))));
        if (why is null && exists) (_stored, _wanted) = (_stored.With(name, level), _wanted.SetItem(name, level));
    }

    private void StartRelease()
    {
        var supported = Dice.SomeOf(Defined.Keys).ToDictionary(name => name, _ => (short?)Dice.Below(3));
        var beyond = _stored.Beyond(supported.GetValueOrDefault);
        Note(() => $"a broker supports [{string.Join(' ', supported)}], and lacks {beyond ?? "nothing"}");
        Require("CTRL-FEATURE-1", "a broker runs exactly if it supports all levels in use",
            (beyond is null) == _wanted.All(used => used.Value <= (supported.GetValueOrDefault(used.Key) ?? 0)));
        Reach(TooOld, beyond is not null);
    }

    private void Connect()
    {
        var (mine, served) = (Dice.AnyOf(null, "a"), Dice.AnyOf(null, "a", "b"));
        Note(() => $"an empty broker of the cluster '{mine}' reaches the ensemble of '{served}'");
        RequireReason("CTRL-REG-6", check.BeforeStart(mine, stored: 0, served, known: 0),
            (EnsembleVerdict.OtherCluster, (mine, served) is ("a", "b")));
        var isRecreated = served != "a" || Dice.OneIn(2);
        Note(() => $"so does a running broker of 'a', whose znode is {(isRecreated ? "gone" : "still there")}");
        RequireReason("CTRL-REG-6", check.BeforeSession("a", served, isRecreated),
            (EnsembleVerdict.Empty, served is null), (EnsembleVerdict.OtherCluster, served == "b"),
            (EnsembleVerdict.FoundedAgain, served == "a" && isRecreated));
    }

    /// <summary>The folder is of this cluster, whose znodes may have been copied to a new ensemble, or of an earlier
    /// one with the same id. Older releases have written no creation stamp and no topic ids.</summary>
    private void StartWithFolder()
    {
        var (isOwn, wasCopied, hasStamp) = (Dice.OneIn(2), Dice.OneIn(3), Dice.OneIn(2));
        var topics = Enumerable.Range(0, Dice.Below(3))
            .Select(_ => (HasId: Dice.OneIn(2), IsKept: isOwn && Dice.OneIn(2))).ToList();
        var isRefused = check.IsLeftover(hasStamp ? isOwn && !wasCopied : null,
            topics.ConvertAll(topic => topic.HasId ? topic.IsKept : (bool?)null));
        Note(() => $"own: {isOwn}, copied: {wasCopied}, stamp: {hasStamp}, (has id, kept): {string.Join(' ', topics)}");
        var hasEvidence = topics.Exists(topic => hasStamp || topic.HasId);
        var isProved = (isOwn && hasStamp && !wasCopied) || topics.Contains((true, true));
        Require("CTRL-REG-6", "an earlier cluster's partitions stop the start if a stamp or an id shows what they are",
            isRefused || isOwn || !hasEvidence);
        Require("CTRL-REG-6", "a folder is refused only on evidence, and never if it provably belongs to this cluster",
            !isRefused || (hasEvidence && !isProved));
        Reach(Leftover, isRefused);
    }
}
