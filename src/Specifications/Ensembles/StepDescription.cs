using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Describes one step of a ZAB server for the printout of a failed run.</summary>
internal static class StepDescription
{
    public static string Of(TakenStep step) => InputOf(step) + ResultOf(step);

    private static string InputOf(TakenStep step) => step.Input switch
    {
        Received received => $"{received.From}→{step.Node} {received.Message}",
        Started => $"starts with this disk: {step.Before.Durable}",
        Connected link => $"connects to server {link.Peer}",
        Disconnected link => $"loses its link to server {link.Peer}",
        Persisted writes =>
            $"finishes writing {string.Join(", ", step.Before.Outstanding.Writes.Take(writes.Count))}",
        AlarmFired fired => $"hears the alarm {fired.Alarm}",
        Proposed => "is asked to replicate a transaction",
        SnapshotTaken taken => $"finishes a snapshot up to zxid {taken.Zxid}",
        _ => "is asked to take a snapshot",
    };

    private static string ResultOf(TakenStep step)
    {
        if (step.Step.Ignored is { } why) return $" (ignored: {why})";
        var role = RoleOf(step.Step.State);
        return role == RoleOf(step.Before) ? "" : $" (server {step.Node} now {role})";
    }

    private static string RoleOf(NodeState state) => state.Standing switch
    {
        Standing.Leading => $"leads, phase {state.Phase}",
        Standing.Following => $"follows server {state.Leader}, phase {state.Phase}",
        Standing.Looking => $"votes for server {state.Vote.Candidate} in round {state.Round}",
        _ => "waits for a leader, and can't vote",
    };
}
