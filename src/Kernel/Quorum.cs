using System.Collections.Immutable;

namespace Reference.Kernel;

/// <summary>A quorum is more than half of the members. Any two quorums therefore share at least one member.</summary>
/// <remarks>Through the shared member, a later quorum learns what an earlier quorum decided.</remarks>
public static class Quorum
{
    /// <summary>Returns whether the list names more than half of the members. Repeated names count once, and names of
    /// non-members don't count.</summary>
    [Rule("KERNEL-QUORUM-1")]
    public static bool Holds<T>(IEnumerable<T> who, ImmutableSortedSet<T> members)
    {
        // A leader counts on every acknowledgement, so this builds no set.
        Span<bool> isNamed = new bool[members.Count];
        foreach (var name in who)
        {
            if (members.IndexOf(name) is >= 0 and var index) isNamed[index] = true;
        }

        return isNamed.Count(true) > members.Count / 2;
    }
}
