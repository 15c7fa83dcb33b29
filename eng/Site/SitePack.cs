using System.IO.Compression;

namespace Reference.Site;

/// <summary>Packs all files of the web site into one archive, which the build embeds in the executable.</summary>
/// <remarks>The archive is one Brotli stream with the name, the length and the bytes of each file. Each file outside
/// <c>spec/</c> is also compressed separately and gets the extension <c>.br</c>, so that the web server can send it in
/// compressed form.</remarks>
public static class SitePack
{
    private const int Window = 24;

    public static void Write(string site, string pack, int quality)
    {
        var files = Directory.EnumerateFiles(site, "*", SearchOption.AllDirectories).AsParallel()
            .Select(file => Read(site, Path.GetRelativePath(site, file).Replace('\\', '/'), quality));
        using var all = new MemoryStream();
        using var writer = new BinaryWriter(all);
        foreach (var (name, bytes) in files.OrderBy(file => file.Name, StringComparer.Ordinal))
        {
            writer.Write(name);
            writer.Write(bytes.Length);
            writer.Write(bytes);
        }
        File.WriteAllBytes(pack, Compress(all.ToArray(), quality: 9));
    }

    private static (string Name, byte[] Bytes) Read(string site, string name, int quality)
    {
        var bytes = File.ReadAllBytes(Path.Combine(site, name));
        return name.StartsWith("spec/", StringComparison.Ordinal) ? (name, bytes)
            : (name + ".br", Compress(bytes, quality));
    }

    private static byte[] Compress(byte[] bytes, int quality)
    {
        var packed = new byte[BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        return BrotliEncoder.TryCompress(bytes, packed, out var length, quality, Window) ? packed[..length]
            : throw new InvalidOperationException("Brotli needs more room than it has announced");
    }
}
