using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Reference.Hosting;

/// <summary>A configuration file such as <c>server.properties</c> or <c>zoo.cfg</c>, in the format of Java's
/// <c>Properties</c>. Values are trimmed, and a key with an empty value counts as missing.</summary>
/// <remarks>All errors are of type <see cref="UserError"/>. They name the file, the line and the key, and the value
/// unless it may be a secret.</remarks>
public sealed partial class Properties
{
    private const int MaxFileBytes = 16 * 1024 * 1024;

    private readonly string _source;
    private readonly SortedDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal);
    private bool _isFile;

    private Properties(string source) => _source = source;

    /// <param name="Untrimmed">The value as Java's <c>Properties</c> gives it.</param>
    /// <param name="Source">The file.</param>
    /// <param name="Line">The line, 0 for an override, or −1 if the source has no lines.</param>
    private sealed record Entry(string Untrimmed, string Source, int Line)
    {
        public string Value { get; } = SettingForm.Trim(Untrimmed);

        /// <summary>What other programs take the same bytes for. See <see cref="Folders"/>.</summary>
        public ImmutableArray<string> OtherReadings { get; init; } = [];

        /// <summary>Whether the key may be no key at all, but the rest of a secret that lacks its backslash.</summary>
        public bool MayBeSecret { get; init; }
    }

    internal IEnumerable<string> Keys => _entries.Keys;

    /// <summary>Returns the full path of the file that was read, if all these keys stand in it.</summary>
    internal string? FileWith(IEnumerable<string> keys) =>
        _isFile && keys.All(key => _entries[key].Line > 0 && _entries[key].Source == _source)
            ? Path.GetFullPath(_source)
            : null;

    /// <summary>Reads a file. Like Java, it takes the bytes for ISO-8859-1, unless they are valid UTF-8 or begin with a
    /// byte order mark.</summary>
    public static Properties ReadFile(string path)
    {
        var bytes = ReadBytes(path);
        using var reader = new StreamReader(new MemoryStream(bytes));
        var (unicode, latin) = (reader.ReadToEnd(), Encoding.Latin1.GetString(bytes));
        var isUtf8 = reader.CurrentEncoding is UTF8Encoding;
        var isLatin = isUtf8 && !Utf8.IsValid(bytes);
        var properties = new Properties(path) { _isFile = true };
        properties.Add(isLatin ? latin.Replace("\u00ef\u00bb\u00bf", "", StringComparison.Ordinal) : unicode);
        if (isUtf8) properties.AddOtherReadings(isLatin ? unicode : latin);
        return properties;
    }

    /// <summary>Reads a file for a caller that doesn't <see cref="Gather"/> its faults.</summary>
    /// <exception cref="UserError">A line can't be read.</exception>
    internal static Properties ReadValidFile(string path)
    {
        var file = ReadFile(path);
        file.ThrowFaults();
        return file;
    }

    /// <summary>Reads a configuration from its lines. The source, for example the path of the file, appears in error
    /// messages.</summary>
    public static Properties Parse(string source, IEnumerable<string> lines)
    {
        var properties = new Properties(source);
        properties.Add(string.Join('\n', lines));
        return properties;
    }

    /// <summary>Sets a key to a new value. The text has the form <c>key=value</c>, as in the option <c>--override
    /// key=value</c>. It has no escapes.</summary>
    public void Override(string assignment)
    {
        var at = assignment.IndexOf('=');
        if (at <= 0) Report(new UserError("--override must be followed by one argument of the form key=value"));
        else _entries[assignment[..at].Trim()] = new(assignment[(at + 1)..], _source, 0);
    }

    /// <summary>Changes the value of a key. Messages still name its line.</summary>
    internal void Rewrite(string key, Func<string, string> change)
    {
        var entry = _entries[key];
        if (change(entry.Untrimmed) is var value && value != entry.Untrimmed)
            _entries[key] = new(value, entry.Source, entry.Line) { MayBeSecret = entry.MayBeSecret };
    }

    /// <summary>Adds the keys of a second file, and its faults. Messages about these keys name that file.</summary>
    internal void Include(Properties other)
    {
        foreach (var (key, entry) in other._entries) _entries[key] = entry;
        _faults.AddRange(other._faults);
    }

    /// <summary>Returns the value of a key, or null if the key is missing.</summary>
    internal string? Find(string key) => FindEvenEmpty(key) is { Length: > 0 } value ? value : null;

    /// <summary>Returns a value with the blanks at its ends, for settings such as separators.</summary>
    internal string? Untrimmed(string key) => FindEvenEmpty(key) is null ? null : _entries[key].Untrimmed;

    internal string? FindEvenEmpty(string key)
    {
        _known.Add(key);
        if (_gathering == 0) ThrowFaults();
        return _entries.GetValueOrDefault(key)?.Value;
    }

    /// <summary>Returns the plain spelling of a key's value, or null if the key is missing or its value is
    /// refused.</summary>
    internal string? Find(string key, SettingForm form)
    {
        if (Find(key) is not { } value) return null;
        var plain = form.Read(value);
        if (plain is null) Report(Invalid(key, value, form.Allowed));
        return plain;
    }

    /// <summary>Returns the value of a key, or the default value if the key is missing.</summary>
    public string Text(string key, string otherwise) => Find(key) ?? otherwise;

    /// <summary>Returns the value of a required key. If the key is missing, an error message explains what the key is
    /// for.</summary>
    public string Required(string key, string meaning)
    {
        if (Find(key) is { } value) return value;
        Report(new UserError($"{Shown(_source)}: {key} is missing: {meaning}"));
        return "";
    }

    /// <summary>Returns the value of a setting as a whole number. Throws an exception if the number is outside the
    /// given range.</summary>
    public int Int(string key, int otherwise, int min = 0, int max = int.MaxValue) =>
        (int)Long(key, otherwise, min, max);

    /// <summary>Returns the value of a setting as a whole number. Throws an exception if the number is outside the
    /// given range.</summary>
    public long Long(string key, long otherwise, long min = 0, long max = long.MaxValue) =>
        Find(key, SettingForm.Long(min, max)) is { } value
            ? long.Parse(value, CultureInfo.InvariantCulture)
            : otherwise;

    /// <summary>Reads a boolean setting from the configuration. The valid values are <c>true</c> and <c>false</c>, in
    /// any case.</summary>
    public bool Bool(string key, bool otherwise) =>
        Find(key, SettingForm.Flag) is { } value ? value == "true" : otherwise;

    /// <summary>Reads a setting from the configuration. The setting's value must be one of the allowed words.</summary>
    public string OneOf(string key, string otherwise, params string[] allowed) =>
        Find(key, SettingForm.OneOf(allowed)) ?? otherwise;

    /// <summary>Reads a setting whose value is a comma-separated list, and returns the items.</summary>
    public IReadOnlyList<string> List(string key, string otherwise) => Items(Text(key, otherwise));

    /// <summary>Returns the names and values of all keys that begin with a prefix. The returned names don't contain the
    /// prefix.</summary>
    public IReadOnlyList<(string Name, string Value)> WithPrefix(string prefix) =>
    [
        .. Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => (key[prefix.Length..], FindEvenEmpty(key)!)),
    ];

    /// <summary>Returns the full path of the folder that a key names, or null if the key is missing.</summary>
    internal string? Folder(string key) => ReadFolders(key, value => [value]).FirstOrDefault();

    /// <summary>Returns the full paths of the folders that a key lists.</summary>
    /// <remarks>Programs differ on a name with backslashes or with bytes beyond ASCII: Java never reads UTF-8, and
    /// older releases read nothing else and know no escapes. If only another program's folder exists, it holds the
    /// data, so it is the one that counts.</remarks>
    internal IReadOnlyList<string> Folders(string key) => ReadFolders(key, Items);

    private List<string> ReadFolders(string key, Func<string, string[]> split)
    {
        if (Find(key) is not { } value) return [];
        if (value.Contains('\0') || value.Contains('\n'))
        {
            Report(Invalid(key, value, "a path without a line break or a zero character"));
            return [];
        }
        var names = split(value);
        var others = _entries[key].OtherReadings.Select(split).Where(other => other.Length == names.Length).ToList();
        for (var i = 0; i < names.Length; i++)
        {
            if (Directory.Exists(names[i])) continue;
            if (others.Select(other => other[i]).FirstOrDefault(Directory.Exists) is not { } existing) continue;
            Warn(key, $"{key} names the folder {Shown(names[i])}, which doesn't exist. The server uses "
                + $"{Shown(existing)}, which is how another program has read the same line. Rename that folder");
            names[i] = existing;
        }
        return [.. names.Select(name => Path.GetFullPath(name))];
    }

    private static string[] Items(string list) =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private void Add(string text)
    {
        var followsSecret = false;
        foreach (var (line, key, value, written) in PropertiesSyntax.Read(text))
        {
            if (key is null)
            {
                _faults.Add($@"{Shown(_source)}:{line}: \u must be followed by four hexadecimal digits. "
                    + @"For a backslash, write \\");
                continue;
            }
            var mayBeSecret = value is null || (followsSecret && !key.Contains('.'));
            followsSecret = Secrets.IsSecret(key) || (followsSecret && mayBeSecret);
            _entries[key] = new(value ?? "", _source, line)
            {
                OtherReadings = [written.Trim()],
                MayBeSecret = mayBeSecret,
            };
        }
    }

    private void AddOtherReadings(string text)
    {
        foreach (var (line, key, value, written) in PropertiesSyntax.Read(text))
            if (key is not null && _entries.TryGetValue(key, out var entry) && entry.Line == line)
                _entries[key] = entry with { OtherReadings = [.. entry.OtherReadings, value ?? "", written.Trim()] };
    }

    private static byte[] ReadBytes(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            using var all = new MemoryStream();
            var block = new byte[16 * 1024];
            while (file.Read(block) is > 0 and var count)
            {
                all.Write(block, 0, count);
                if (all.Length > MaxFileBytes) throw new IOException($"it has more than {MaxFileBytes} bytes");
            }
            return all.ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserError(
                $"{Shown(path)}: can't be read ({Shown(e.Message)}): name a readable configuration file");
        }
    }
}
