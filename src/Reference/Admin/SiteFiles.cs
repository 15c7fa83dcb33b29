using System.Buffers;
using System.IO.Compression;
using Reference.Hosting;

namespace Reference.Admin;

/// <summary>The static files of the web page. The build embeds them in this program (see <c>eng/Site</c>). If it
/// hasn't, they are built when the first one is needed.</summary>
public static class SiteFiles
{
    private const string Brotli = ".br", Pack = "site.pack";

    private static Lazy<Dictionary<string, byte[]>> All { get; set; } = new(() =>
        Unpack(typeof(SiteFiles).Assembly.GetManifestResourceStream(Pack) ?? File.OpenRead(PageBuild.Run())));

    /// <summary>Whether the next request for a file has to wait until the page is built.</summary>
    internal static bool NeedsBuild =>
        !All.IsValueCreated && typeof(SiteFiles).Assembly.GetManifestResourceInfo(Pack) is null;

    /// <summary>Returns the content of a file, or null if the site has no such file.</summary>
    /// <exception cref="UserError">This program has no web page, and can't build it.</exception>
    public static byte[]? Plain(string name) =>
        Compressed(name) is { } packed ? Decompress(packed) : All.Value.GetValueOrDefault(name);

    /// <summary>Returns the Brotli-compressed content of the website's file <c>name</c>, or null if that file has no
    /// compressed form.</summary>
    public static byte[]? Compressed(string name) => All.Value.GetValueOrDefault(name + Brotli);

    /// <summary>Writes all files of the web site into a folder. Large files also get a Brotli-compressed copy, which a
    /// web server can send instead.</summary>
    public static void Export(string folder)
    {
        foreach (var (name, bytes) in All.Value)
        {
            var path = Path.Combine(folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, bytes);
            if (Path.GetExtension(path) == Brotli) File.WriteAllBytes(path[..^Brotli.Length], Decompress(bytes));
        }
        // Without this file, GitHub Pages would hide the folder _framework.
        File.WriteAllText(Path.Combine(folder, ".nojekyll"), "");
    }

    internal static Task LoadAsync() => Task.Factory.StartNew(
        () => All.Value, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Replaces the embedded site with one that was built later.</summary>
    internal static void Use(Stream pack) => All = new(Unpack(pack));

    private static Dictionary<string, byte[]> Unpack(Stream packed)
    {
        using var pack = new BinaryReader(packed);
        using var reader = new BinaryReader(new MemoryStream(Decompress(pack.ReadBytes((int)pack.BaseStream.Length))));
        var files = new Dictionary<string, byte[]>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            files[reader.ReadString()] = reader.ReadBytes(reader.ReadInt32());
        return files;
    }

    // This method avoids BrotliStream, which would link the large Brotli encoder into the native executable.
    private static byte[] Decompress(ReadOnlySpan<byte> packed)
    {
        using var decoder = new BrotliDecoder();
        var plain = new ArrayBufferWriter<byte>(4 * packed.Length);
        while (true)
        {
            var status = decoder.Decompress(packed, plain.GetSpan(), out var read, out var written);
            plain.Advance(written);
            packed = packed[read..];
            if (status == OperationStatus.Done) return plain.WrittenSpan.ToArray();
            if (status != OperationStatus.DestinationTooSmall) throw new InvalidDataException("the page is damaged");
        }
    }
}
