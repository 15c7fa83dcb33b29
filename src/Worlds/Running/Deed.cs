using Reference.Checking;

namespace Reference.Worlds.Running;

/// <summary>The kinds of <see cref="Move"/> in a running cluster. Shared addresses contain these numbers.</summary>
/// <remarks><c>Owner</c> is the node and <c>Other</c> the sender of a message, both counted from 0. <c>Detail</c> is
/// the time in milliseconds that passes before the deed.</remarks>
public enum Deed
{
    /// <summary>Time passes until the next message arrives, or a timer has a visible effect.</summary>
    Wait,

    Write,
    Kill,
    Restart,
    CutOff,
    Heal,
    Drop,
    Delay,
    Read,

    /// <summary>The client stops writing and reading by itself.</summary>
    Hush,
}

public static class Deeds
{
    /// <summary>Returns the move that does this to a node, which is counted from 1.</summary>
    public static Move At(this Deed deed, int node = 1) => new((int)deed, node - 1);
}
