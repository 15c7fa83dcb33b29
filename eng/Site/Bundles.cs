using System.Text.Json;

namespace Reference.Site;

/// <summary>Packs the web page's .NET assemblies into three files, which a browser loads faster than many small
/// files.</summary>
/// <remarks>A bundle begins with one line of JSON that gives the name and the length of each assembly. The bytes of the
/// assemblies follow in the same order.</remarks>
public static class Bundles
{
    public static void Write(string site)
    {
        var folder = new DirectoryInfo(Path.Combine(site, "_framework"));
        var assemblies = folder.GetFiles("*.wasm").Where(file => file.Name != "dotnet.native.wasm")
            .OrderBy(file => file.Name, StringComparer.Ordinal);
        foreach (var files in assemblies.GroupBy(BundleOf))
        {
            using var bundle = File.Create(Path.Combine(folder.FullName, files.Key));
            JsonSerializer.Serialize(bundle, files.ToDictionary(file => file.Name, file => file.Length));
            bundle.Write("\n"u8);
            foreach (var file in files)
            {
                bundle.Write(File.ReadAllBytes(file.FullName));
                file.Delete();
            }
        }
    }

    private static string BundleOf(FileInfo assembly) => assembly.Name.Split('.') switch
    {
        ["Reference", "Coordination" or "Replication", ..] => "worlds.bin", // Page.csproj marks these as lazy
        ["Reference", ..] => "reference.bin",
        _ => "libraries.bin",
    };
}
