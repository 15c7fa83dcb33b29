using System.Text;

namespace Reference.Hosting.Jaas;

/// <summary>A file of login modules in named sections, such as <c>KafkaServer { … };</c>.</summary>
internal sealed class JaasFile
{
    /// <summary>Names the file, as a key of a configuration file or as a Java system property.</summary>
    public const string Key = "java.security.auth.login.config";

    private const int MaxBytes = 16 * 1024 * 1024;

    private readonly Dictionary<string, ImmutableArray<JaasEntry>> _sections = [];

    private JaasFile(string path) => Path = path;

    /// <summary>The file's path, fit for a message.</summary>
    public string Path { get; }

    /// <summary>Reads the file that <see cref="Key"/> names in the settings or else in Java's options. Returns null if
    /// neither names one.</summary>
    /// <exception cref="UserError">The file is unreadable or malformed.</exception>
    public static JaasFile? Find(Properties? settings, JavaOptions options)
    {
        // A second = tells Java to use no other file, and ours is the only one anyway.
        if ((settings?.Find(Key) ?? options.Property(Key)?.TrimStart('=')) is not { Length: > 0 } name) return null;
        var path = FileUrl.PathOf(name) ?? name;
        return Parse(ReadText(path), path, options);
    }

    /// <exception cref="UserError">The text is malformed. The message names the line and shows nothing of
    /// it.</exception>
    public static JaasFile Parse(string text, string path, JavaOptions options)
    {
        var file = new JaasFile(Properties.Shown(path));
        var syntax = new JaasSyntax(text, line => $"{file.Path}:{line}");
        while (!syntax.IsAtEnd())
        {
            var name = syntax.Word("the name of a section, such as KafkaServer");
            if (!syntax.Skip('{')) throw syntax.Expected("{ after the name of a section");
            if (file._sections.ContainsKey(name)) throw syntax.Fault("an earlier section has this name: join the two");
            List<JaasEntry> entries = [];
            while (!syntax.Skip('}')) entries.Add(syntax.Entry(value => Expand(value, options, syntax)));
            if (!syntax.Skip(';')) throw syntax.Expected("; after the } of a section");
            file._sections[name] = [.. entries];
        }
        return file;
    }

    /// <summary>Returns the entries of a section, or none if the file lacks it.</summary>
    public ImmutableArray<JaasEntry> Section(string name) => _sections.GetValueOrDefault(name, []);

    /// <summary>Replaces <c>${name}</c> by a system property, as Java does. Taken literally, it would be a password
    /// that everybody can guess.</summary>
    private static string Expand(string value, JavaOptions options, JaasSyntax syntax)
    {
        var (expanded, at) = (new StringBuilder(), 0);
        while (value.IndexOf("${", at, StringComparison.Ordinal) is >= 0 and var start
            && value.IndexOf('}', start) is >= 0 and var end)
        {
            expanded.Append(value, at, start - at).Append(options.Property(value[(start + 2)..end])
                ?? throw syntax.Fault("a value has a variable ${…} that no Java option -Dname=value defines"));
            at = end + 1;
        }
        return expanded.Append(value, at, value.Length - at).ToString();
    }

    private static string ReadText(string path)
    {
        try
        {
            using var reader = new StreamReader(path);
            var (text, block) = (new StringBuilder(), new char[4096]);
            while (reader.Read(block) is > 0 and var count)
                if (text.Append(block, 0, count).Length > MaxBytes)
                    throw new IOException($"it has more than {MaxBytes} bytes");
            return text.ToString();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserError($"{Properties.Shown(path)}: can't be read ({Properties.Shown(e.Message)}): "
                + $"let {Key} name a readable JAAS file");
        }
    }
}
