namespace Reference.Page.Interop;

/// <summary>The data that the build has prepared for the page.</summary>
public static class DataFiles
{
    /// <summary>One line for each rule of the specification. Tabs separate its number, link and text.</summary>
    public static string Rules { get => field ??= Browser.Loaded("rules.txt"); set; }

    /// <summary>The curve on the timeline of the start page.</summary>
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
