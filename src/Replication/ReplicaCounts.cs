namespace Reference.Replication;

/// <summary>How many copies of a record there must be where no setting says so. With three brokers, one lost disk then
/// loses nothing, and one stopped broker stops no producer.</summary>
internal static class ReplicaCounts
{
    /// <summary>The value of <c>default.replication.factor</c> or <c>min.insync.replicas</c> if nobody has set it.
    /// </summary>
    public const int Unset = 0;

    public const int SafeFactor = 3, SafeMinInSync = 2;

    /// <summary>Returns the number of replicas of a new topic, in a cluster that knows so many brokers.</summary>
    [Rule("CTRL-TOPIC-12")]
    public static int Factor(int setting, int brokers) =>
        setting != Unset ? setting : Math.Clamp(brokers, 1, SafeFactor);

    /// <summary>Returns the <c>min.insync.replicas</c> of a partition with so many replicas.</summary>
    [Rule("REPL-ACK-6")]
    public static int MinInSync(int setting, int replicas) =>
        setting != Unset ? setting : replicas < SafeFactor ? 1 : SafeMinInSync;
}
