using System.Text;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>Rewrites a server's config files after a reconfig, as ZooKeeper does. The log remains the authority, but a
/// server that loses its data has only these files to find its ensemble.</summary>
internal static class DynamicFile
{
    public const string Key = "dynamicConfigFile";

    private const string Infix = ".dynamic.";

    /// <summary>Returns the version at the end of a dynamic file's name, or null.</summary>
    public static string? VersionIn(string? path) => path?.Split(Infix) is [_, .., var version] ? version : null;

    /// <summary>Writes the <c>server.N</c> lines into a new dynamic config file. Then points <paramref name="zooCfg"/>
    /// to that file, and removes the keys that could contradict it. If the server's new line lacks the
    /// <paramref name="client"/> host or port, <c>clientPortAddress</c> or <c>clientPort</c> preserves it.</summary>
    [Rule("COORD-CONFIG-4")]
    public static void Write(string zooCfg, MemberConfig members, ServerLine own, (string? Host, int Port)? client)
    {
        var name = $"{zooCfg}{Infix}{members.Version.Value:x}";
        Replace(name, ServerLines.AllOf(members).Select(line => PropertiesSyntax.Line(line.Key, line.Value)));

        // Latin-1 keeps the bytes of other lines as they are, unless a byte order mark names another encoding.
        using var reader = new StreamReader(new MemoryStream(File.ReadAllBytes(zooCfg)), Encoding.Latin1);
        var text = reader.ReadToEnd();
        var outdated = PropertiesSyntax.Read(text).Where(assignment => IsOutdated(assignment.Key, client)).ToList();
        var kept = text.TrimEnd('\r', '\n').Split(["\r\n", "\r", "\n"], StringSplitOptions.None)
            .Where((_, i) => !outdated.Exists(assignment => assignment.Line <= i + 1 && i < assignment.LastLine));
        if (own.Client?.Host is null && client?.Host is { } host)
            kept = kept.Prepend(PropertiesSyntax.Line("clientPortAddress", host));
        if (own.Client is null && client?.Port is { } port) kept = kept.Prepend($"clientPort={port}");
        if (kept.LastOrDefault() is [.., '\\']) kept = kept.Append("");      // It would continue on the next line.
        if (!File.Exists(zooCfg + ".bak")) File.Copy(zooCfg, zooCfg + ".bak");
        // Pravega's operator keeps only the last line, and takes the others from a template at each start.
        Replace(File.ResolveLinkTarget(zooCfg, returnFinalTarget: true)?.FullName ?? zooCfg,
            [.. kept, PropertiesSyntax.Line(Key, name)], reader.CurrentEncoding);

        void Replace(string path, IEnumerable<string> lines, Encoding? encoding = null)
        {
            var temporary = $"{path}.{own.Id}.tmp";     // Several servers may share one zoo.cfg.
            File.Delete(temporary);
            File.Copy(zooCfg, temporary);               // Inherit the permissions: zoo.cfg may hold passwords.
            using (var file = new FileStream(temporary, FileMode.Truncate))
            using (var writer = new StreamWriter(file, encoding ?? Encoding.Latin1) { AutoFlush = true })
            {
                foreach (var line in lines) writer.WriteLine(line);
                file.Flush(flushToDisk: true);
            }
            File.Move(temporary, path, overwrite: true);
            using var folder = new FileDisk(Path.GetDirectoryName(path)!);
            folder.FlushFolder("");
        }
    }

    /// <summary>Returns whether a key is <c>server.N</c> or <c>dynamicConfigFile</c>.</summary>
    public static bool NamesMembers(string key) =>
        key == Key || key.StartsWith(ServerLine.Prefix, StringComparison.Ordinal);

    private static bool IsOutdated(string? key, (string? Host, int Port)? client) => key switch
    {
        "clientPort" => client is not null,
        "clientPortAddress" => client?.Host is not null,
        _ => key is "version" or "peerType" || NamesMembers(key ?? ""),
    };
}
