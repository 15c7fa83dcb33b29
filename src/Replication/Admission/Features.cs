namespace Reference.Replication.Admission;

/// <summary>A part of the protocol that a cluster uses only once all of its brokers know it (KIP-584).</summary>
/// <param name="Name">Kafka's name for it.</param>
/// <param name="MaxLevel">The highest level that this build supports. It also supports all lower ones, and level 0
/// means that the feature is off.</param>
internal sealed record Feature(string Name, short MaxLevel)
{
    /// <summary>Level 1 is the consumer protocol of KIP-848.</summary>
    public static readonly Feature Groups = new("group.version", MaxLevel: 1);

    /// <summary>Level 1 stores transactions in flexible records, and level 2 tells producers to use the second step of
    /// KIP-890.</summary>
    public static readonly Feature Transactions = new("transaction.version", MaxLevel: 2);

    public static readonly ImmutableArray<Feature> All = [Groups, Transactions];

    /// <summary>Returns the highest level of a feature that this build supports, or null for an unknown name.</summary>
    public static short? MaxLevelOf(string name) => All.FirstOrDefault(feature => feature.Name == name)?.MaxLevel;
}

/// <summary>The feature from which tools learn the release of a KRaft cluster. It stands for the format of Raft's log,
/// which our nodes don't have, so they report one level and store none.</summary>
internal static class MetadataVersion
{
    public const string Name = "metadata.version", Release = "4.3", LevelName = $"{Release}-IV0";
    public const short Level = 30;
}

/// <summary>The levels that the whole cluster uses.</summary>
/// <param name="Epoch">Rises with each change, and is −1 while the cluster has stored no levels.</param>
/// <param name="Levels">The features that are on, by name.</param>
internal sealed record FinalizedFeatures(int Epoch, ImmutableSortedDictionary<string, short> Levels)
{
    public static readonly FinalizedFeatures None =
        new(-1, ImmutableSortedDictionary.Create<string, short>(StringComparer.Ordinal));

    /// <summary>The levels with which a new cluster begins.</summary>
    public static readonly FinalizedFeatures Newest =
        Feature.All.Aggregate(None, (levels, feature) => levels.With(feature.Name, feature.MaxLevel));

    public short LevelOf(Feature feature) => Levels.GetValueOrDefault(feature.Name);

    public FinalizedFeatures With(string name, short level) =>
        this with { Levels = level == 0 ? Levels.Remove(name) : Levels.SetItem(name, level) };

    /// <summary>Returns a level that is too high for a broker, as <c>name=level</c>, or null if there is none.
    /// </summary>
    /// <param name="maxLevelOf">Returns the broker's highest level of a feature, or null if it knows none.</param>
    public string? Beyond(Func<string, short?> maxLevelOf) => Levels
        .Where(one => one.Value > (maxLevelOf(one.Key) ?? 0)).Select(one => $"{one.Key}={one.Value}").FirstOrDefault();
}

/// <summary>The kind of level change that an operator allows. The numbers are those of UpdateFeatures.</summary>
internal enum UpgradeType : sbyte
{
    Upgrade = 1,
    SafeDowngrade = 2,

    /// <summary>Also allows a downgrade that loses metadata, which none of our features does.</summary>
    UnsafeDowngrade = 3,
}

/// <summary>A requested change of a feature level.</summary>
internal sealed record FeatureChange(string Name, short Level, UpgradeType Type)
{
    /// <summary>Returns why the change is wrong whatever the other brokers support, or null if it isn't.</summary>
    [Rule("CTRL-FEATURE-3")]
    public string? WhyInvalid(FinalizedFeatures current, bool hasRoles)
    {
        var level = current.Levels.GetValueOrDefault(Name);
        if (Type is < UpgradeType.Upgrade or > UpgradeType.UnsafeDowngrade) return "The upgrade type is unknown.";
        if (hasRoles && Name == MetadataVersion.Name)
            return Level == MetadataVersion.Level ? null : $"The only level is {MetadataVersion.LevelName}.";
        if (Feature.MaxLevelOf(Name) is not { } max)
            return $"The features are {string.Join(" and ", Feature.All.Select(feature => feature.Name))}.";
        if (Level < 0 || Level > max) return $"This broker supports the levels 0 to {max}.";
        if (Level < level && Type == UpgradeType.Upgrade) return $"The level is {level}, so ask for a downgrade.";
        return Level > level && Type != UpgradeType.Upgrade ? $"The level is {level}, so ask for an upgrade." : null;
    }
}
