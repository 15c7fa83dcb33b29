namespace Reference.Hosting.Jaas;

internal static class FileUrl
{
    private const string Scheme = "file:";

    /// <summary>Returns the path of <c>file:/a</c> or <c>file:///a</c>, which Java takes alike, or null if the text
    /// is no such address.</summary>
    public static string? PathOf(string url)
    {
        if (!url.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        var path = Uri.UnescapeDataString(url[Scheme.Length..]);
        if (path.StartsWith("///", StringComparison.Ordinal)) path = path[2..];
        return OperatingSystem.IsWindows() ? path.TrimStart('/') : path;
    }
}
