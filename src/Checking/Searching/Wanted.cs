namespace Reference.Checking.Searching;

/// <summary>The conditions that a run must meet to end a search.</summary>
/// <param name="IsBroken">Whether the last step must break an invariant.</param>
/// <param name="Goals">The situations that the run must reach at any step, as bits of <c>IWorld.Reached</c>.</param>
/// <param name="Shows">Must be true for the picture of the last state. Null if any picture will do.</param>
public sealed record Wanted(bool IsBroken = false, ulong Goals = 0, Func<Picture, bool>? Shows = null)
{
    public bool IsOnlyBroken => this is { IsBroken: true, Goals: 0, Shows: null };

    public static Wanted Both(Wanted one, Wanted other) => new(one.IsBroken || other.IsBroken, one.Goals | other.Goals,
        one.Shows is null || other.Shows is null ? one.Shows ?? other.Shows : p => one.Shows(p) && other.Shows(p));
}
