using System.IO.Compression;

namespace Reference.Site;

/// <summary>Packs the files of the site into one file, which becomes a part of the executable.</summary>
/// <remarks>The pack is one Brotli stream with the name, the length and the bytes of each file. The files of the start
/// page are also compressed one by one, because browsers download them so. Their names end in <c>.br</c>.</remarks>
public static class SitePack
{
    private const int Window = 24;

    public static void Write(string site, string pack)
    {
        var cache = Directory.CreateDirectory(pack + ".cache").FullName;
        var files = Directory.EnumerateFiles(site, "*", SearchOption.AllDirectories).AsParallel()
            .Select(file => Read(site, Path.GetRelativePath(site, file).Replace('\\', '/'), cache));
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

    private static (string Name, byte[] Bytes) Read(string site, string name, string cache)
    {
        var bytes = File.ReadAllBytes(Path.Combine(site, name));
        if (name.StartsWith("spec/", StringComparison.Ordinal)) return (name, bytes);

        // Good compression is slow, and most of these files are the same as in the last build.
        var last = Path.Combine(cache, name.Replace('/', '-'));
        if (!File.Exists(last) || !File.ReadAllBytes(last).AsSpan().SequenceEqual(bytes))
        {
            File.Delete(last);
            File.WriteAllBytes(last + ".br", Compress(bytes, quality: 10));
            File.WriteAllBytes(last, bytes);
        }
        return (name + ".br", File.ReadAllBytes(last + ".br"));
    }

    private static byte[] Compress(byte[] bytes, int quality)
    {
        var packed = new byte[BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        return BrotliEncoder.TryCompress(bytes, packed, out var length, quality, Window) ? packed[..length]
            : throw new InvalidOperationException("Brotli needs more room than it has announced");
    }
}
