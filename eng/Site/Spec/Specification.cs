namespace Reference.Site.Spec;

/// <summary>All pages in the folder <c>spec/</c>, and the labs, to which the course links. Names of files and links
/// are relative to this folder.</summary>
internal sealed class Specification
{
    public const string Labs = "../docs/learn/labs.md";

    /// <summary>The labs' tasks. The site appends them to the labs' page, where each has its address.</summary>
    private static readonly string[] LabTasks = ["../docs/learn/labs-zab.md", "../docs/learn/labs-kafka.md"];

    private readonly string _folder;
    private readonly Dictionary<string, string> _ruleLinks;

    public Specification(string repositoryRoot)
    {
        _folder = Path.Combine(repositoryRoot, "spec");
        Pages = [.. Files("*.md").Append(Labs).Where(file => File.Exists(PathOf(file)))
            .Select(file => new SpecPage(file, TextOf(file)))];
        _ruleLinks = Pages.SelectMany(page => page.Rules, (page, rule) => (rule.Id, $"{page.Link}#{rule.Id}"))
            .ToDictionary();
    }

    public ImmutableArray<SpecPage> Pages { get; }

    public string PathOf(string file) => Path.Combine(_folder, file);

    /// <summary>Converts a path into a path relative to the folder <c>spec/</c>.</summary>
    public string FileOf(string path) => Path.GetRelativePath(_folder, path).Replace('\\', '/');

    public IEnumerable<string> Files(string pattern) =>
        Directory.EnumerateFiles(_folder, pattern, SearchOption.AllDirectories).Select(FileOf)
            .Order(StringComparer.Ordinal);

    public SpecPage? PageOf(string file) =>
        Pages.FirstOrDefault(page => page.File == (LabTasks.Contains(file) ? Labs : file));

    /// <summary>Returns the link to a rule's definition, or null if no rule has the given number.</summary>
    public string? LinkToRule(string id) => _ruleLinks.GetValueOrDefault(id);

    private string TextOf(string file) =>
        File.ReadAllText(PathOf(file)) + (file is Labs ? string.Concat(LabTasks.Select(TextOf).Select(Sections)) : "");

    private static string Sections(string page) => page[page.IndexOf("\n## ", StringComparison.Ordinal)..];
}
