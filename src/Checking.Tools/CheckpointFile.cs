using System.Security.Cryptography;
using System.Text;
using Reference.Checking.Purity;

namespace Reference.Checking.Tools;

/// <summary>The file of <c>explore --checkpoint</c>. What other code has visited says nothing about this code, so only
/// the same build continues it.</summary>
/// <remarks>It has a hash of the program and of <paramref name="search"/>, a hash of the rest, and the explorer's data.
/// </remarks>
internal sealed class CheckpointFile(string path, string search, CancellationToken stop) : ICheckpoint
{
    private const int Header = 2 * SHA256.HashSizeInBytes, Buffer = 1 << 20;

    private static readonly Lazy<byte[]> Program = new(HashOfProgram);

    private readonly byte[] _owner = SHA256.HashData([.. Program.Value, .. Encoding.UTF8.GetBytes(search)]);

    public bool IsStopWanted => stop.IsCancellationRequested;

    public ICheckpoint Second => new CheckpointFile($"{path}.2", $"{search} again", stop);

    private string Partial => $"{path}.{Environment.ProcessId}";

    public bool Load(Action<BinaryReader> read)
    {
        // A folder that can't be written must fail before the search, not after it.
        File.Create(Partial, 1, FileOptions.DeleteOnClose).Dispose();
        if (!Path.Exists(path)) return false;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, Buffer);
        using var reader = new BinaryReader(file);
        if (!reader.ReadBytes(SHA256.HashSizeInBytes).SequenceEqual(_owner))
            throw Refusal($"isn't a checkpoint that this build has saved for {search}");
        if (!reader.ReadBytes(SHA256.HashSizeInBytes).SequenceEqual(SHA256.HashData(file))) throw Refusal("is damaged");
        file.Position = Header;
        Console.Error.WriteLine($"continuing from {path}");
        read(reader);
        return true;
    }

    public void Save(Action<BinaryWriter> write)
    {
        using (var file = File.Create(Partial, Buffer))
        using (var writer = new BinaryWriter(file))
        {
            file.Position = Header;
            write(writer);
            file.Position = Header;
            var hash = SHA256.HashData(file);
            file.Position = 0;
            file.Write([.. _owner, .. hash]);
            file.Flush(flushToDisk: true);
        }
        File.Move(Partial, path, overwrite: true);
        Console.Error.WriteLine($"\nsaved the search in {path}");
    }

    private RefusalException Refusal(string why) => new($"{path} {why}. Name another file to start over.");

    private static byte[] HashOfProgram()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var assemblies = Directory.GetFiles(AppContext.BaseDirectory, "*.dll");
        foreach (var file in assemblies.Order(StringComparer.Ordinal).Append(Environment.ProcessPath!))
            hash.AppendData(File.ReadAllBytes(file));
        return hash.GetHashAndReset();
    }
}
