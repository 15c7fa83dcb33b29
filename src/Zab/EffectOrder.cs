namespace Reference.Zab;

/// <summary>Lets a new leader send its messages before it applies a long backlog of transactions. Its followers can
/// then apply the backlog at the same time.</summary>
/// <param name="manyEffects">Steps with at most this many effects aren't reordered.</param>
internal class EffectOrder(int manyEffects)
{
    /// <summary>Splits the effects into the messages to send immediately, and the effects to carry out
    /// afterwards.</summary>
    /// <param name="effects">The effects of one step.</param>
    /// <param name="isActive">Whether the server was already serving clients before the step.</param>
    [Rule("ZAB-SYNC-14")]
    public virtual (ImmutableArray<Effect> Early, ImmutableArray<Effect> Later) Split(
        ImmutableArray<Effect> effects, bool isActive)
    {
        if (isActive || effects.Length <= manyEffects) return ([], effects);

        var start = effects[..effects.TakeWhile(effect => effect is Send or Deliver).Count()];
        return ([.. start.OfType<Send>()], [.. start.OfType<Deliver>(), .. effects[start.Length..]]);
    }
}
