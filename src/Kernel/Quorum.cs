using System.Collections.Immutable;

namespace Reference.Kernel;

/// <summary>A quorum is more than half of the members. Any two quorums therefore share at least one member.</summary>
/// <remarks>Through the shared member, a later quorum learns what an earlier quorum decided.</remarks>
public static class Quorum
{
    /// <summary>Returns whether the list names more than half of the members. Repeated names count once, and names of
    /// non-members don't count.</summary>
    [Rule("KERNEL-QUORUM-1")]
    public static bool Holds<T>(IEnumerable<T> who, ImmutableSortedSet<T> members) =>
        members.Intersect(who).Count > members.Count / 2;
}
