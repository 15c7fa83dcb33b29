using Reference.Worlds.Breaking;

namespace Reference.Site.Spec;

/// <summary>Turns the specification in the folder <c>spec/</c> into static web pages.</summary>
public static class SpecSite
{
    /// <summary>Writes the folder <c>spec</c> and the file <c>rules.txt</c> into the folder of a web site.</summary>
    public static void Write(string repositoryRoot, string siteFolder)
    {
        var code = Task.Run(() => CodeExcerpt.ByRule(repositoryRoot));
        var runs = Task.Run(() => new BrokenRuns());
        var spec = new Specification(repositoryRoot);
        var gaps = Gaps.Read(File.ReadLines(spec.PathOf("gaps.md")));
        var html = new PageHtml(spec, new(runs.Result, code.Result, gaps));

        Save("spec/search.json", SearchIndex.Of(spec));
        foreach (var page in spec.Pages) Save($"spec/{page.Link}", html.Of(page));
        foreach (var file in spec.Files("*.svg")) Save($"spec/{file}", File.ReadAllText(spec.PathOf(file)));
        foreach (var run in runs.Result.Shown) Save($"spec/{run.DrawingFile}", run.Drawing);
        Save("rules.txt", RulesText(spec));

        void Save(string file, string text)
        {
            var path = Path.Combine(siteFolder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    /// <summary>Returns all protocol rules of the specification as text, one rule per line. A line has three columns,
    /// separated by tabs: the rule's id, the relative URL of its definition, and its wording.</summary>
    public static string RulesText(string repositoryRoot) => RulesText(new Specification(repositoryRoot));

    private static string RulesText(Specification spec) => string.Concat(spec.Pages.SelectMany(page => page.Rules)
        .Select(rule => $"{rule.Id}\tspec/{spec.LinkToRule(rule.Id)}\t{Markup.PlainText(Markup.Parse(rule.Text))}\n"));
}
