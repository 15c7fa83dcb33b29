namespace Reference.Page.Interop;

/// <summary>The data that the build has prepared for the web page.</summary>
public static class DataFiles
{
    /// <summary>A text with one line for each rule of the specification. A line has the rule's number, link and
    /// wording, separated by tabs.</summary>
    public static string Rules { get => field ??= Browser.Loaded("rules.txt"); set; }

    /// <summary>Precomputed probabilities for the example run on the web site's start page. Each value estimates how
    /// likely an invariant violation is if the run continues at random from a particular step.</summary>
    public static string Odds { get => field ??= Browser.Loaded("odds.txt"); set; }

    /// <summary>Returns where the specification defines a rule, and what the rule says.</summary>
    public static (string Link, string Text) Rule(string id)
    {
        var start = Rules.IndexOf($"{id}\tspec/", StringComparison.Ordinal);
        if (start < 0) return ("spec/invariants.html", "");
        var line = Rules[start..Rules.IndexOf('\n', start)].Split('\t');
        return (line[1], line[2]);
    }
}
