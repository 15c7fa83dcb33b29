namespace Reference.Checking;

/// <summary>A world that may leave out a rule or a setting of the real servers, or whose search may lose runs.
/// </summary>
internal interface IDiffersFromServers
{
    /// <summary>The hash leaves out the checker's history. That costs a search some runs, but no random run.</summary>
    const string OtherHistories = "other paths to a state (unsound)";

    /// <summary>One phrase for each difference. Commands print them beside the world's result.</summary>
    IEnumerable<string> Differences { get; }
}
