namespace Reference.Page.Interop;

/// <summary>Gives access to text files that the build generates for the project's web site, such as the list of
/// protocol rules.</summary>
public static class DataFiles
{
    /// <summary>A text with one line for each rule of the specification. A line has the rule's number, link and
    /// wording, separated by tabs.</summary>
    public static string Rules { get => field ??= Browser.Loaded("rules.txt"); set; }

    /// <summary>The data for a chart on the web site's start page, read from the file <c>odds.txt</c>. The chart shows
    /// how the risk of an invariant violation changes during an example run.</summary>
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
