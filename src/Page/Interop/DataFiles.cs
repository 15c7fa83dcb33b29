namespace Reference.Page.Interop;

/// <summary>Gives access to text files that the build generates for the project's web site, such as the list of
/// protocol rules.</summary>
public static class DataFiles
{
    /// <summary>A text with one line for each rule of the specification. A line has the rule's number, link and
    /// wording, separated by tabs.</summary>
    public static string Rules { get => field ??= Browser.Loaded("rules.txt"); set; }

    /// <summary>The contents of the file <c>odds.txt</c>. The web site's start page shows a simulated run, and plots
    /// the risk of an invariant violation at selected steps. The file holds the numbers for this plot.</summary>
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
