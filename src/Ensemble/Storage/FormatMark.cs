using System.Buffers.Binary;
using System.Buffers.Text;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Reads the version of a file's format, so that a server never misreads what a newer release has
/// written.</summary>
/// <remarks>A log file or a snapshot begins with six letters and its version, an int16. Every other file begins with
/// the line <c>version=N</c> from its version 1 on. Version 0 has no such line, and never begins with a letter.
/// A new kind of log record, or new content of a snapshot, needs a new version too.</remarks>
internal static class FormatMark
{
    /// <summary>The first line of a file that has the version 1.</summary>
    public const string First = "version=1\n";

    private const int Letters = 6;

    public static ReadOnlySpan<byte> OfLog => "RFZLOG"u8;

    public static ReadOnlySpan<byte> OfSnapshot => "RFZSNP"u8;

    private static ReadOnlySpan<byte> Line => "version="u8;

    /// <summary>Refuses a file of a newer format.</summary>
    /// <param name="disk">The folder.</param>
    /// <param name="path">The file.</param>
    /// <param name="start">The first bytes of the file.</param>
    /// <exception cref="UserError">The format is newer than the one that this server writes.</exception>
    [Rule("ZAB-DISK-8")]
    public static void Check(IDisk disk, string path, ReadOnlySpan<byte> start)
    {
        var isBinary = start.StartsWith(OfLog) || start.StartsWith(OfSnapshot);
        var found = isBinary ? InHeader(start) : InLine(start);
        var known = start.StartsWith(OfSnapshot) ? 2
            : isBinary || path is StorageNames.LogDir or StorageNames.Members or StorageNames.EnsembleId ? 1 : 0;
        if (found <= known) return;
        throw new UserError($"{Path.Combine(disk.Root, path)} has format version {found}, which is newer than this "
            + $"release's version {known}. Nothing was changed: start the newer release on this folder. "
            + $"If none has run here, the file is damaged. {LogContent.Remedy}");
    }

    private static long InHeader(ReadOnlySpan<byte> start) =>
        BinaryPrimitives.TryReadUInt16BigEndian(start[Letters..], out var version) ? version : 0;

    private static long InLine(ReadOnlySpan<byte> start) =>
        start.StartsWith(Line) && Utf8Parser.TryParse(start[Line.Length..], out long version, out _) ? version : 0;
}
