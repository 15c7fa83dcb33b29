using System.Security;

namespace Reference.Labs;

/// <summary>What a student gets: the task, which is a section of a page in docs/learn, a project and hints.</summary>
internal sealed record Handout(string Name, string About)
{
    public static readonly ImmutableArray<Handout> All =
    [
        new("vote", "ZAB: whom to vote for"),
        new("commit", "ZAB: when to commit"),
        new("sync", "ZAB: how a follower gets a new leader's history"),
        new("watermark", "Kafka: the high watermark"),
        new("truncation", "Kafka: truncation by leader epoch"),
        new("heartbeats", "ZAB: heartbeats and their deadlines"),
    ];

    public string Task => Section(Read("labs-zab.md") + Read("labs-kafka.md"), Name);

    public string HintRange => $"this lab has the hints 1 to {Hints.Length}";

    private string[] Hints => Section(Read("Hints.md"), Name).Split("\n\n");

    public static Handout? Find(string name) => All.FirstOrDefault(handout => handout.Name == name);

    public string? Hint(int number) => number < 1 || number > Hints.Length ? null
        : $"Hint {number} of {Hints.Length}:\n{Hints[number - 1]}"
            + (number < Hints.Length ? $"\nFor the next one, use --hint {number + 1}." : "");

    /// <param name="version">That of the package Reference.Labs.</param>
    /// <param name="packages">A folder in which to look for it, besides the user's own sources.</param>
    public (string Name, string Text)[] Files(string version, string? packages)
    {
        var title = char.ToUpperInvariant(Name[0]) + Name[1..];
        var folder = string.Concat((packages ?? "").Select(c => "%$@;'".Contains(c) ? $"%{(int)c:X2}" : $"{c}"));
        return
        [
            ("Solution.cs", Read($"{title}.cs")),
            ("Program.cs", $"return Reference.Labs.Lab.Run(new My{title}(), args);\n"),
            ("README.md", $"# Lab: {Name}\n\n{Task}\n\n## The judge\n\n{Section(Read("labs.md"), "The judge")}\n"),
            ($"{Name}.csproj", Read("Project.xml").Replace("{version}", version)
                .Replace("{packages}", SecurityElement.Escape(folder))),
        ];
    }

    private static string Section(string page, string heading) =>
        page.Split($"\n## {heading}\n")[1].Split("\n#")[0].Trim();

    private static string Read(string file)
    {
        using var reader = new StreamReader(typeof(Handout).Assembly.GetManifestResourceStream(file)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
