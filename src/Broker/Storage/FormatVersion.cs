using System.Buffers.Text;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Tells a file of a later release from a damaged one. A damaged file may be rebuilt or deleted, which would
/// destroy what the later release has stored.</summary>
/// <remarks>Kafka's checkpoint files have their version alone on the first line. Our own files begin with the line
/// <c>version=N</c>, and have version 0 without it.</remarks>
internal static class FormatVersion
{
    private const int MaxLineBytes = 32;

    /// <exception cref="UserError">The file exists, and begins with a version above <paramref name="known"/>.
    /// </exception>
    [Rule("LOG-DIR-6")]
    public static void RefuseNewer(IDisk disk, string path, int known)
    {
        if (!disk.Exists(path)) return;
        Span<byte> start = stackalloc byte[MaxLineBytes];
        using (var file = disk.Open(path, create: false)) start = start[..file.Read(0, start)];
        var isMarked = start.StartsWith("version"u8);
        // In our own files, a bare number is what a power failure has left.
        if (!isMarked && !path.EndsWith("-checkpoint", StringComparison.Ordinal)) return;
        if (isMarked) start = start["version"u8.Length..].TrimStart("= "u8);
        if (!Utf8Parser.TryParse(start, out int version, out var digits) || version <= known) return;
        if (isMarked || start[digits..] is [(byte)'\n' or (byte)'\r', ..]) throw Newer(disk, path, version, known);
    }

    public static UserError Newer(IDisk disk, string path, int version, int known) =>
        new($"{Path.Combine(disk.Root, path)} has format version {version}, which is newer than this program's "
            + $"version {known}. Start the release that wrote the file, or a later one");
}
