using Reference.Checking;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>Creates the URL of a simulation that starts from a snapshot of a real cluster.</summary>
internal static class SimulatorLink
{
    /// <summary>Returns the URL of a simulation that starts from the state of a running cluster. Gets each server's
    /// state by replaying the server's trace file. For a server without a trace, uses the state reported on the admin
    /// port.</summary>
    public static string To(ReplicatedLog log, Dictionary<string, TracePrefix?> traces)
    {
        List<LogCopy> copies = [];
        List<string> untraced = [];
        foreach (var reported in log.Copies)
        {
            var replayed = traces[log.NameOf(reported)]?.ReplayCopy(log.Name, reported.Id);
            if (replayed is null) untraced.Add(log.NameOf(reported));
            var copy = replayed ?? reported;
            copies.Add(reported.Responds ? copy : copy with { Role = reported.Role });
        }
        var start = $"This run continues {(log.Term is null ? "the ensemble" : log.Name)} of the live cluster.";
        return new Continuation(log with { Copies = [.. copies] }).Link($"{start} {Source(untraced, copies.Count)}");
    }

    private static string Source(List<string> untraced, int servers)
    {
        const string Replayed = "The servers' traces were replayed up to the chosen moment.";
        if (untraced.Count == servers)
            return "There were no traces to replay (cluster --trace), so it starts from the servers' last reports.";
        return untraced is []
            ? Replayed
            : $"{Replayed} For {Words.List(untraced)}, the last report replaces a missing trace.";
    }
}
