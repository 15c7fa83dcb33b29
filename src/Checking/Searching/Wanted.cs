namespace Reference.Checking.Searching;

/// <summary>The conditions that describe which simulated run a search should find.</summary>
/// <param name="IsBroken">Whether the last step must break an invariant.</param>
/// <param name="Goals">The situations that must each occur at least once in the run, as bits of
/// <c>IWorld.Reached</c>.</param>
/// <param name="Shows">A condition that the last state of the run must meet, or null.</param>
public sealed record Wanted(bool IsBroken = false, ulong Goals = 0, Func<Picture, bool>? Shows = null)
{
    public bool IsOnlyBroken => this is { IsBroken: true, Goals: 0, Shows: null };

    public static Wanted Both(Wanted one, Wanted other) => new(
        one.IsBroken || other.IsBroken,
        one.Goals | other.Goals,
        one.Shows is null || other.Shows is null ? one.Shows ?? other.Shows : p => one.Shows(p) && other.Shows(p));
}
