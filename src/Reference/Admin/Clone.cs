namespace Reference.Admin;

internal static class Clone
{
    /// <summary>Returns the root of the repository's clone that contains a folder, or null if none does.</summary>
    public static string? Around(string? folder) =>
        folder is null || File.Exists(Path.Combine(folder, "eng", "released-commit")) ? folder
            : Around(Path.GetDirectoryName(folder));
}
