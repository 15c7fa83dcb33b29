using System.Text;

namespace Reference.Hosting;

/// <summary>A file of <c>key=value</c> lines that we write at every start, and that its user may edit.</summary>
/// <remarks>A hidden file beside it records our last lines. Only a line that still stands as we wrote it is replaced
/// or removed, and only a key that we didn't write last time is added.</remarks>
internal static class EditableFile
{
    /// <param name="wasOurs">Tells our lines from the user's in a file that has no record.</param>
    /// <param name="isSecret">Whether only the user may read the file.</param>
    public static void Write(string path, IReadOnlyList<string> lines, Func<string, bool> wasOurs, bool isSecret)
    {
        var record = Path.Combine(Path.GetDirectoryName(path)!, $".{Path.GetFileName(path)}.written");
        var ours = string.Concat(lines.Select(line => $"{line}\n"));
        if (!File.Exists(path)) WholeFile.Replace(path, Encoding.UTF8.GetBytes(ours), isSecret);
        else
        {
            var (text, encoding) = Read(path);
            var present = text.Split('\n');
            var last = File.Exists(record) ? Read(record).Text.Split('\n') : [.. present.Where(wasOurs)];
            var merged = string.Join('\n', Merge(present, last, [.. lines.Select(line => AsReadIn(encoding, line))]));
            if (merged != text)
                WholeFile.Replace(path, [.. encoding.Preamble, .. encoding.GetBytes(merged)], isSecret);
        }
        if (!File.Exists(record) || File.ReadAllText(record) != ours)
            WholeFile.Replace(record, Encoding.UTF8.GetBytes(ours), isSecret);
    }

    public static string KeyOf(string line) => line.TrimStart().Split('=', ':', ' ', '\t', '\r')[0];

    /// <summary>New keys come first, where no unfinished line of the user's can swallow them.</summary>
    private static IEnumerable<string> Merge(string[] present, string[] last, string[] next)
    {
        var known = present.Concat(last).Select(KeyOf).ToHashSet();
        var outdated = last.Select(Meaning).Except(next.Select(Meaning).Append("")).ToHashSet();
        return next.Where(line => !known.Contains(KeyOf(line))).Concat(present.SelectMany(line =>
            outdated.Contains(Meaning(line)) ? next.Where(other => KeyOf(other) == KeyOf(line)) : [line]));
    }

    /// <summary>Another spelling of the same setting is no edit.</summary>
    private static string Meaning(string line)
    {
        var setting = line.TrimEnd('\r').EndsWith('\\') ? null : PropertiesSyntax.Read(line).FirstOrDefault();
        return setting is { Key: { } key, Value: { } value } ? $"{key}={value.Trim()}" : line.Trim();
    }

    /// <summary>Without a byte order mark, each byte counts as a character, so that it is written back as it
    /// is.</summary>
    private static (string Text, Encoding Encoding) Read(string path)
    {
        using var reader = new StreamReader(path, Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        return (reader.ReadToEnd(), reader.CurrentEncoding);
    }

    private static string AsReadIn(Encoding encoding, string line) =>
        encoding.Equals(Encoding.Latin1) ? encoding.GetString(Encoding.UTF8.GetBytes(line)) : line;
}
