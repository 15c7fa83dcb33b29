using System.Security.Cryptography;
using System.Text;

namespace Reference.Coyote.Rewriter;

/// <summary>Keeps the rewritten assemblies of packages in a folder, each beside a <i>key</i>: the hash of all that it
/// was made from. A key without an assembly means that rewriting has failed.</summary>
internal sealed class PackageCache(string folder, Rewriting rewriting)
{
    private readonly string _folder = Directory.CreateDirectory(folder).FullName;
    private readonly Dictionary<string, string> _keys = [];

    public IEnumerable<string> Provided => _keys.Keys.Where(name => File.Exists(Path.Join(_folder, name)));

    /// <summary>Puts the rewritten assembly into the current folder. Those that it uses must have come first.</summary>
    public void Provide(string name, string original)
    {
        var bytes = File.ReadAllBytes(original);
        var key = _keys[name] = KeyOf(bytes, Uses.Of(original));
        var (cached, keyFile) = (Path.Join(_folder, name), Path.Join(_folder, Path.ChangeExtension(name, "key")));
        if (File.Exists(keyFile) && File.ReadAllText(keyFile) == key)
        {
            if (!File.Exists(cached)) return;
            Copy(cached, name);
            rewriting.Include(name);
            return;
        }

        Drop(name);
        File.Delete(name);
        File.WriteAllBytes(name, bytes);
        if (rewriting.Rewrite(name, isPackage: true)) Copy(name, cached);
        File.WriteAllText(keyFile, key);
    }

    /// <summary>The build copies all assemblies of the folder into the output.</summary>
    public void DropUnused()
    {
        foreach (var name in Directory.GetFiles(_folder, "*.dll").Select(path => Path.GetFileName(path)))
            if (!_keys.ContainsKey(name)) Drop(name);
    }

    private string KeyOf(byte[] original, List<string> used) => Convert.ToHexString(SHA256.HashData(
    [
        .. original,
        .. typeof(PackageCache).Module.ModuleVersionId.ToByteArray(),
        .. Encoding.ASCII.GetBytes(string.Join(',', used.Select(_keys.GetValueOrDefault))),
    ]));

    private void Drop(string name)
    {
        foreach (var extension in (string[])["key", "dll", "pdb"])
            File.Delete(Path.Join(_folder, Path.ChangeExtension(name, extension)));
    }

    private static void Copy(string from, string to)
    {
        File.Copy(from, to, overwrite: true);
        var symbols = Path.ChangeExtension(from, "pdb");
        if (File.Exists(symbols)) File.Copy(symbols, Path.ChangeExtension(to, "pdb"), overwrite: true);
    }
}
