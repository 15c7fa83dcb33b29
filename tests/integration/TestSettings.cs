using Reference.Hosting;

namespace Reference.Integration;

/// <summary>Lets a test put a temporary path into a setting, although that has backslashes on Windows.</summary>
internal static class TestSettings
{
    public static Properties Parse(string file, IEnumerable<string> lines) =>
        Properties.Parse(file, [.. lines.Select(Escaped)]);

    public static string Escaped(string line) =>
        OperatingSystem.IsWindows() && line.Contains(Path.GetTempPath()) ? line.Replace(@"\", @"\\") : line;
}
