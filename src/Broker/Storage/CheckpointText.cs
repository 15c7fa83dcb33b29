using System.Globalization;
using System.Text;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Reads and writes the text of Kafka's checkpoint files.</summary>
/// <remarks>The first line is the version 0, the second line is the number of entries, and each further line is an
/// entry.</remarks>
public static class CheckpointText
{
    private const string Remedy =
        "Delete the file. The broker gets its contents again from the logs and from the other replicas.";

    private const string RemedyForStarts = "Delete the file. Records that DeleteRecords has removed from the first "
        + "segment of a log can then be read again, so repeat such requests.";

    /// <summary>Reads all entries of a checkpoint file. Returns an empty list if the file is missing, or ends
    /// before the number of entries. Kafka creates these files empty.</summary>
    /// <exception cref="CorruptFileException">The file has another format.</exception>
    public static List<(string[] Values, long Offset)> Read(IDisk disk, string path)
    {
        if (!disk.Exists(path)) return [];
        var text = TextFile.Read(disk, path);
        var lines = new List<(string Text, long Offset)>();
        for (var at = 0; at < text.Length;)
        {
            var end = text.IndexOf('\n', at);
            if (end < 0) throw Corrupt(disk, path, at, "the last line is incomplete");
            lines.Add((text[at..end].TrimEnd('\r'), at));
            at = end + 1;
        }
        if (lines is [] or [("0", _)]) return [];
        if (lines.Count < 2 || lines[0].Text != "0") throw Corrupt(disk, path, 0, "the file must begin with version 0");
        if (!int.TryParse(lines[1].Text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count != lines.Count - 2)
            throw Corrupt(disk, path, lines[1].Offset,
                $"the file must have {lines[1].Text} entries, but has {lines.Count - 2}");
        return [.. lines.Skip(2).Select(line => (line.Text.Split(' '), line.Offset))];
    }

    /// <summary>Returns the text of a checkpoint file with the given entries.</summary>
    public static string Format(IEnumerable<string> entries)
    {
        var lines = entries.ToList();
        var text = new StringBuilder().Append("0\n").Append(CultureInfo.InvariantCulture, $"{lines.Count}\n");
        foreach (var line in lines) text.Append(line).Append('\n');
        return text.ToString();
    }

    public static CorruptFileException Corrupt(IDisk disk, string path, long offset, string what) =>
        new(Path.Combine(disk.Root, path), offset, what,
            path == OffsetCheckpoint.LogStart ? RemedyForStarts : Remedy);
}

/// <summary>Reads small text files, and replaces their whole contents.</summary>
public static class TextFile
{
    private const string Temporary = ".tmp";

    public static string Read(IDisk disk, string path)
    {
        using var file = disk.Open(path, create: false);
        var bytes = new byte[file.Length];
        return Encoding.UTF8.GetString(bytes.AsSpan(0, file.Read(0, bytes)));
    }

    /// <summary>Replaces the contents of a text file, and waits until the new text is on disk. After a crash, the file
    /// contains either the old or the new text.</summary>
    public static void Replace(IDisk disk, string path, string text)
    {
        using (var file = Begin(disk, path + Temporary, text)) file.Flush();
        disk.Rename(path + Temporary, path);
        disk.FlushFolder(Path.GetDirectoryName(path) ?? "");
    }

    /// <summary>Writes a text file, and flushes it without blocking a thread. A crash can leave the file
    /// incomplete.</summary>
    public static async Task WriteAsync(IDisk disk, string path, string text)
    {
        using var file = Begin(disk, path, text);
        await file.FlushAsync().ConfigureAwait(false);
    }

    private static IFile Begin(IDisk disk, string path, string text)
    {
        var file = disk.Open(path, create: true);
        file.SetLength(0);
        file.Write(0, Encoding.UTF8.GetBytes(text));
        return file;
    }
}
