namespace Reference.Coyote.Assemblies;

/// <summary>The assemblies of the shared frameworks on which this process runs: .NET's, and perhaps ASP.NET Core's.
/// </summary>
internal static class Frameworks
{
    private static readonly Dictionary<string, string> Paths =
        $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            .Where(path => !path.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal))
            .DistinctBy(Path.GetFileName).ToDictionary(path => Path.GetFileName(path));

    public static string? PathOf(string name) => Paths.GetValueOrDefault(name);

    /// <summary>Whether the frameworks of this version of .NET contain the assembly, or those of a later one may.
    /// </summary>
    public static bool MayContain(string name) => Paths.ContainsKey(name) || IsLibrary(name);

    /// <summary>Whether this is a part of .NET itself, on which Coyote runs too.</summary>
    public static bool IsBasic(string name) => !IsLibrary(name)
        && File.Exists(Path.Join(Path.GetDirectoryName(typeof(object).Assembly.Location), name));

    /// <summary>Whether this is a part of ASP.NET Core other than its real servers.</summary>
    public static bool IsWeb(string name) => name.Split('.') is ["Microsoft", "AspNetCore", not "Server", ..];

    /// <summary>Whether this is a library like any other, which a framework only happens to include.</summary>
    public static bool IsLibrary(string name) => name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal)
        || name is "System.Threading.Tasks.Dataflow.dll" or "System.Threading.RateLimiting.dll"
            or "System.Linq.AsyncEnumerable.dll" or "System.IO.Pipelines.dll";
}
