using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Describes one step of a ZAB server for the printout of a failed run.</summary>
internal static class StepWords
{
    public static string Of(Taken step) => InputOf(step) + ResultOf(step);

    /// <summary>Turns lines of text into the events of a diagram. A line that begins with a server's id appears in that
    /// server's column.</summary>
    public static IEnumerable<RunEvent> ToEvents(IEnumerable<string> lines, int move) => lines.SelectMany(line =>
        line.Split(' ', 2) is [var first, var rest] && int.TryParse(first, out var server)
            ? RunEvent.OfTrail([rest], server, move)
            : RunEvent.OfTrail([line], node: 1, move));

    private static string InputOf(Taken step) => step.Input switch
    {
        Received received => $"{received.From}→{step.Node} {received.Message}",
        Started => $"{step.Node} starts with this disk: {step.Before.Durable}",
        Connected link => $"{step.Node} connects to server {link.Peer}",
        Disconnected link => $"{step.Node} loses its link to server {link.Peer}",
        Persisted writes =>
            $"{step.Node} finishes writing {string.Join(", ", step.Before.Outstanding.Writes.Take(writes.Count))}",
        AlarmRang rang => $"{step.Node} hears the alarm {rang.Alarm}",
        Proposed => $"{step.Node} is asked to replicate a transaction",
        SnapshotTaken taken => $"{step.Node} finishes a snapshot up to zxid {taken.Zxid}",
        _ => $"{step.Node} is asked to take a snapshot",
    };

    private static string ResultOf(Taken step)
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
