namespace Reference.Replication.Admission;

/// <summary>Whether a broker may use an ensemble, or why not.</summary>
internal enum EnsembleVerdict
{
    Right,

    /// <summary>The ensemble has no cluster id.</summary>
    Empty,

    OtherCluster,

    /// <summary>The ensemble knows none of the topics in the broker's folders.</summary>
    UnknownTopics,

    /// <summary>The ensemble has the right cluster id, but in another znode than before.</summary>
    FoundedAgain,
}

/// <summary>Decides whether an ensemble is the one that knows a broker's partitions.</summary>
internal class EnsembleCheck
{
    /// <summary>A broker without partitions has nothing to lose, and may found its cluster anew.</summary>
    /// <param name="mine">The cluster to which the broker's folders belong, or null if they don't say.</param>
    /// <param name="stored">The number of topics of which the folders hold partitions.</param>
    /// <param name="served">The ensemble's cluster id, or null if it has none.</param>
    /// <param name="known">How many of those topics the ensemble knows.</param>
    [Rule("CTRL-REG-6")]
    public virtual EnsembleVerdict BeforeStart(string? mine, int stored, string? served, int known)
    {
        if (IsOther(mine, served)) return EnsembleVerdict.OtherCluster;
        if (stored == 0) return EnsembleVerdict.Right;
        if (served is null) return EnsembleVerdict.Empty;
        return known == 0 ? EnsembleVerdict.UnknownTopics : EnsembleVerdict.Right;
    }

    /// <summary>A running broker has seen the znode with the cluster id, so an ensemble without that very znode has
    /// lost its data. A broker without partitions may have stored the same id there since.</summary>
    [Rule("CTRL-REG-6")]
    public virtual EnsembleVerdict BeforeSession(string? mine, string? served, bool isAnotherZnode = false)
    {
        if (served is null) return EnsembleVerdict.Empty;
        if (IsOther(mine, served)) return EnsembleVerdict.OtherCluster;
        return isAnotherZnode ? EnsembleVerdict.FoundedAgain : EnsembleVerdict.Right;
    }

    /// <summary>Returns whether a folder is of an earlier cluster that had the same id. One topic with the right id
    /// disproves that, because the znodes may have been copied to a new ensemble.</summary>
    /// <param name="isSameFounding">Whether the folder knows the very znode with the cluster id, or null if it doesn't
    /// say.</param>
    /// <param name="haveSameId">For each topic in the folder, whether the ensemble has the same id for it, or null if
    /// one of the two has none.</param>
    [Rule("CTRL-REG-6")]
    public virtual bool IsLeftover(bool? isSameFounding, IReadOnlyList<bool?> haveSameId) =>
        isSameFounding != true && !haveSameId.Contains(true)
        && (isSameFounding is null ? haveSameId.Contains(false) : haveSameId.Count > 0);

    private static bool IsOther(string? mine, string? served) =>
        mine is not null && served is not null && mine != served;
}
