using System.Globalization;

namespace Reference.Hosting;

/// <summary>A configuration file with lines of the form <c>key=value</c>, such as <c>server.properties</c> or
/// <c>zoo.cfg</c>. Lines that begin with <c>#</c> or <c>!</c> are comments.</summary>
/// <remarks>Each method that reads a key marks this key as known. After that, <see cref="RefuseUnknownKeys"/> reports
/// the unknown keys. All errors are of type <see cref="UserError"/>, and name the file, the line, the key and the
/// value.</remarks>
public sealed class Properties
{
    private readonly string _source;
    private readonly SortedDictionary<string, (string Value, int Line)> _entries = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal);

    private Properties(string source) => _source = source;

    public static Properties ReadFile(string path)
    {
        try
        {
            return Parse(path, File.ReadLines(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError(
                $"{path}: can't be read ({e.Message}): name a readable configuration file with --config");
        }
    }

    /// <summary>Reads a configuration from its lines. The source, for example the path of the file, appears in error
    /// messages.</summary>
    public static Properties Parse(string source, IEnumerable<string> lines)
    {
        var properties = new Properties(source);
        var number = 0;
        foreach (var raw in lines)
        {
            number++;
            var line = raw.Trim();
            if (line.Length == 0 || line[0] is '#' or '!') continue;
            var at = line.IndexOf('=');
            if (at <= 0) throw new UserError($"{source}:{number}: '{line}' isn't of the form key=value");
            var key = line[..at].Trim();
            if (!properties._entries.TryAdd(key, (line[(at + 1)..].Trim(), number)))
                throw new UserError($"{source}:{number}: {key} is set twice (first in line "
                    + $"{properties._entries[key].Line}): keep one of them");
        }
        return properties;
    }

    /// <summary>Sets a key to a new value. The text has the form <c>key=value</c>, as in the option <c>--override
    /// key=value</c>.</summary>
    public void Override(string assignment)
    {
        var at = assignment.IndexOf('=');
        if (at <= 0) throw new UserError($"--override {assignment}: must be of the form key=value");
        _entries[assignment[..at].Trim()] = (assignment[(at + 1)..].Trim(), 0);
    }

    /// <summary>Returns the value of a key, or the default value if the key is missing.</summary>
    public string Text(string key, string otherwise) => Value(key) ?? otherwise;

    /// <summary>Returns the value of a required key. If the key is missing, an error message explains what the key is
    /// for.</summary>
    public string Required(string key, string meaning) =>
        Value(key) ?? throw new UserError($"{_source}: {key} is missing: {meaning}");

    /// <summary>Returns the value of a setting as a whole number. Throws an exception if the number is outside the
    /// given range.</summary>
    public int Int(string key, int otherwise, int min = 0, int max = int.MaxValue) =>
        (int)Long(key, otherwise, min, max);

    /// <summary>Returns the value of a setting as a whole number. Throws an exception if the number is outside the
    /// given range.</summary>
    public long Long(string key, long otherwise, long min = 0, long max = long.MaxValue)
    {
        if (Value(key) is not { } value) return otherwise;
        if (long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max)
            return number;
        var bounds = max is long.MaxValue or int.MaxValue ? $"of at least {min}" : $"from {min} to {max}";
        throw Invalid(key, value, $"a whole number {bounds}");
    }

    /// <summary>Reads a boolean setting from the configuration. The only valid values are <c>true</c> and
    /// <c>false</c>.</summary>
    public bool Bool(string key, bool otherwise) => Value(key) switch
    {
        null => otherwise,
        "true" => true,
        "false" => false,
        var value => throw Invalid(key, value, "true or false"),
    };

    /// <summary>Reads a setting from the configuration. The setting's value must be one of the allowed words.</summary>
    public string OneOf(string key, string otherwise, params string[] allowed)
    {
        if (Value(key) is not { } value) return otherwise;
        if (allowed.Contains(value, StringComparer.Ordinal)) return value;
        throw Invalid(key, value, "one of " + string.Join(", ", allowed));
    }

    /// <summary>Reads a setting whose value is a comma-separated list, and returns the items.</summary>
    public IReadOnlyList<string> List(string key, string otherwise) =>
        Text(key, otherwise).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the names and values of all keys that begin with a prefix. The returned names don't contain the
    /// prefix.</summary>
    public IReadOnlyList<(string Name, string Value)> WithPrefix(string prefix)
    {
        var found = _entries.Where(e => e.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(e => (e.Key[prefix.Length..], e.Value.Value)).ToList();
        foreach (var (rest, _) in found) _known.Add(prefix + rest);
        return found;
    }

    /// <summary>Returns the error for a value that isn't allowed. The message names the file, the line, the key and the
    /// allowed values.</summary>
    public UserError Invalid(string key, string value, string allowed) =>
        new($"{Where(key)}: {key}={value} is refused: it must be {allowed}");

    /// <summary>Throws an error if the configuration contains an unknown key. A key is unknown if no part of the
    /// program has asked for its value.</summary>
    /// <param name="ignoredKeys">Keys that are allowed although they have no effect. If the file contains them, they
    /// are returned, so that the caller can warn about them.</param>
    public IReadOnlyList<string> RefuseUnknownKeys(IReadOnlySet<string> ignoredKeys)
    {
        var rest = _entries.Keys.Where(key => !_known.Contains(key)).ToList();
        foreach (var key in rest.Where(key => !ignoredKeys.Contains(key)))
        {
            var near = _known.Concat(ignoredKeys).MinBy(known => Distance(key, known));
            var advice = near is not null && Distance(key, near) <= 3
                ? $"did you mean {near}?"
                : "remove it or correct its name";
            throw new UserError($"{Where(key)}: unknown key {key}: {advice}");
        }
        return rest;
    }

    private string? Value(string key)
    {
        _known.Add(key);
        return _entries.TryGetValue(key, out var entry) && entry.Value.Length > 0 ? entry.Value : null;
    }

    private string Where(string key) => _entries.TryGetValue(key, out var entry) && entry.Line > 0
        ? $"{_source}:{entry.Line}"
        : $"{_source} (--override)";

    /// <summary>Returns the Levenshtein distance between two keys. If a key is misspelled, error messages suggest the
    /// known key with the smallest distance.</summary>
    private static int Distance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
                (diagonal, row[j]) =
                    (row[j], Math.Min(Math.Min(row[j], row[j - 1]) + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)));
        }
        return row[^1];
    }
}
