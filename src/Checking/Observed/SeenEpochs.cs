namespace Reference.Checking.Observed;

/// <summary>The latest epoch of each role that has one holder at a time: a controller, a producer id, a group's
/// generation, the connection of a session. Whoever acts in an earlier epoch must be refused.</summary>
internal sealed partial record SeenEpochs(ImmutableSortedDictionary<string, long> Latest) : IFingerprinted
{
    public static readonly SeenEpochs None =
        new(ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal));

    /// <summary>A response has shown that this epoch has begun.</summary>
    public SeenEpochs Begin(string role, long epoch) =>
        Latest.TryGetValue(role, out var latest) && latest >= epoch ? this : new(Latest.SetItem(role, epoch));

    /// <summary>Judges a request that has succeeded. Call it on the history from before the request, because an epoch
    /// that begins meanwhile needn't stop it.</summary>
    public Violation? Accept(string role, long epoch, string request) =>
        Latest.TryGetValue(role, out var latest) && epoch < latest
            ? Property.StaleActorsAreRefused.Broken(Harm.NotFenced,
                $"{role} had reached epoch {latest}, but {request} succeeded in epoch {epoch}")
            : null;
}
