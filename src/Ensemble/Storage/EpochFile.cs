using System.Globalization;
using System.Text;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Stores an epoch number in a small file. The first line contains the epoch, and the second line contains its
/// checksum.</summary>
/// <remarks>The checksum is the CRC-32C of the first line in hexadecimal. If the first line of <c>acceptedEpoch</c>
/// ends with <c>no vote</c>, the folder may lack data that this server has acknowledged.</remarks>
public static class EpochFile
{
    private const string NoVote = " no vote";

    /// <summary>Reads an epoch file, which stores an epoch and whether the server may vote in elections. Returns null
    /// if the file doesn't exist.</summary>
    /// <exception cref="CorruptFileException">The epoch fails its checksum.</exception>
    /// <exception cref="MissingDataException">The file is empty.</exception>
    public static (int Epoch, bool HasVote)? Read(IDisk disk, string path)
    {
        if (!disk.Exists(path)) return null;
        using var file = disk.Open(path, create: false);
        if (file.Length == 0) throw new MissingDataException($"{path} is empty");
        var bytes = new byte[Math.Min(file.Length, 64)];
        file.Read(0, bytes);
        var lines = Encoding.ASCII.GetString(bytes).Split('\n');
        if (lines.Length != 3 || lines[1] != ChecksumOf(lines[0]))
            throw LogContent.Corrupt(disk, path, 0, "the epoch fails its checksum");
        var hasVote = !lines[0].EndsWith(NoVote, StringComparison.Ordinal);
        var epoch = hasVote ? lines[0] : lines[0][..^NoVote.Length];
        return (int.Parse(epoch, NumberStyles.None, CultureInfo.InvariantCulture), hasVote);
    }

    /// <summary>Overwrites a file with the given epoch, and waits until the epoch is on disk.</summary>
    public static Task WriteAsync(IDisk disk, string path, int epoch, bool hasVote = true) =>
        AtomicFile.WriteAsync(disk, path, BytesOf(epoch, hasVote));

    /// <summary>Overwrites a file with the given epoch, and blocks the thread until the epoch is on disk. Call this
    /// method only while the server starts.</summary>
    public static void Write(IDisk disk, string path, int epoch, bool hasVote = true) =>
        AtomicFile.Write(disk, path, BytesOf(epoch, hasVote));

    private static byte[] BytesOf(int epoch, bool hasVote)
    {
        var line = epoch.ToString(CultureInfo.InvariantCulture) + (hasVote ? "" : NoVote);
        return Encoding.ASCII.GetBytes($"{line}\n{ChecksumOf(line)}\n");
    }

    internal static string ChecksumOf(string line) =>
        Crc32C.Of(Encoding.ASCII.GetBytes(line)).ToString("x8", CultureInfo.InvariantCulture);
}
