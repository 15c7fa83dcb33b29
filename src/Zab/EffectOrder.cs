namespace Reference.Zab;

/// <summary>Decides which messages of a long step leave ahead of its deliveries.</summary>
/// <param name="manyEffects">Up to this length, a step is too short to gain from it.</param>
internal class EffectOrder(int manyEffects)
{
    /// <summary>Returns the messages that the host sends at once, and the effects that it carries out then.</summary>
    /// <param name="effects">The effects of one step.</param>
    /// <param name="isActive">Whether the service is active before the step.</param>
    [Rule("ZAB-SYNC-14")]
    public virtual (ImmutableArray<Effect> Early, ImmutableArray<Effect> Later) Split(
        ImmutableArray<Effect> effects, bool isActive)
    {
        if (isActive || effects.Length <= manyEffects) return ([], effects);

        var start = effects[..effects.TakeWhile(effect => effect is Send or Deliver).Count()];
        return ([.. start.OfType<Send>()], [.. start.OfType<Deliver>(), .. effects[start.Length..]]);
    }
}
