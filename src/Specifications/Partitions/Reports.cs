using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Formats text for the report of a failed run: a replica's log, its actions, and values that differ from the
/// expected ones.</summary>
internal static class Reports
{
    public const string Notation = "notation: 5..6@2 is a batch with the offsets 5 to 6 in leader epoch 2; "
        + "hw = high watermark; elr = eligible leader replicas; v = version; -1 = none";

    /// <summary>Compares an actual value with the value that the specification demands. Returns null if they are equal,
    /// and otherwise a failure labelled with the text <c>what</c>.</summary>
    public static Broken? Same<T>(this Requirement requirement, string what, T specified, T actual) =>
        requirement.Same(specified, actual) is { } broken ? broken with { Facts = $"{what}: {broken.Facts}" } : null;

    public static string Describe(ReplicaDisk disk) => disk.Start == disk.End ? $"an empty log at offset {disk.Start}"
        : $"the records {disk.Start}..{disk.End - 1} (epoch@offset: {string.Join(' ', disk.Epochs)})";

    public static string Describe(IEnumerable<ReplicaEffect> effects) =>
        effects.Any() ? string.Join(" and ", effects.Select(effect => $"'{Describe(effect)}'")) : "none";

    /// <summary>Describes an effect, including the fields that its <c>ToString</c> method omits.</summary>
    private static string Describe(ReplicaEffect effect) => effect switch
    {
        HighWatermarkAdvanced e => $"raise the high watermark to {e.Offset}",
        AnswerProduce e => $"respond to request #{e.Token}: error {e.Error}, offset {e.BaseOffset}",
        AnswerFetch e => $"respond to broker {e.Replica} in epoch {e.LeaderEpoch}: error {e.Error}, records from "
            + $"{e.From} and below {e.UpTo}, high watermark {e.HighWatermark}, log start {e.LogStart}",
        WriteIsr e => $"{e}, controller epoch {e.ControllerEpoch}, new member {e.Joiner}, broker epoch {e.JoinerEpoch}",
        ReadState e => $"read the partition state in epoch {e.LeaderEpoch}",
        SetAlarm e => $"set the timer {e.Alarm}",
        AskEpochEnd e => $"ask broker {e.Leader}, the leader in epoch {e.LeaderEpoch}, where epoch {e.Epoch} ends",
        RefuseOrder e => $"refuse the command with {e.Error}",
        _ => $"{effect}",
    };
}
