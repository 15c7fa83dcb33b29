using Reference.Checking;

namespace Reference.Worlds.Running;

/// <summary>The kinds of <see cref="Move"/> in a running cluster. Shared addresses contain these numbers.</summary>
/// <remarks><c>Owner</c> is the node and <c>Other</c> the sender of a message or the higher end of a link, both
/// counted from 0. <c>Detail</c> is the time in milliseconds that passes before the deed.</remarks>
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

    CutLink,
    MendLink,

    /// <summary>All running servers restart with the other election: ZooKeeper's or ours.</summary>
    SwitchElection,
}

public static class Deeds
{
    /// <summary>Returns the move that does this to a node, which is counted from 1.</summary>
    public static Move At(this Deed deed, int node = 1) => new((int)deed, node - 1);

    /// <summary>Returns the move that does this to the link between two nodes, which are counted from 1.</summary>
    public static Move Between(this Deed deed, int a, int b) => new((int)deed, Math.Min(a, b) - 1, Math.Max(a, b) - 1);
}
