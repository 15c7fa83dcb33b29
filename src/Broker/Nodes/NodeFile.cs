using System.Text;
using Reference.Broker.Storage;
using Reference.Hosting;

namespace Reference.Broker.Nodes;

/// <summary>A node's small text file, whose first line is a comment with the CRC-32C of the rest.</summary>
internal static class NodeFile
{
    private const string Mark = "#crc32c=";

    public static void Replace(IDisk disk, string name, string text) => TextFile.Replace(disk, name, Sealed(text));

    /// <summary>Returns the text after the first line.</summary>
    /// <param name="remedy">What the operator can do about damage.</param>
    /// <param name="unsealed">How the file begins if a release without the checksum has written it.</param>
    /// <exception cref="CorruptFileException">The checksum is wrong.</exception>
    public static string Read(IDisk disk, string name, string remedy, string? unsealed = null)
    {
        var whole = TextFile.Read(disk, name);
        if (unsealed is not null && whole.StartsWith(unsealed, StringComparison.Ordinal)) return whole;
        return whole.Split('\n', 2) is [_, var text] && Sealed(text) == whole
            ? text
            : throw new CorruptFileException(Path.Combine(disk.Root, name), 0, "its checksum is wrong", remedy);
    }

    private static string Sealed(string text) => $"{Mark}{Crc32C.Of(Encoding.UTF8.GetBytes(text)):x8}\n{text}";
}
