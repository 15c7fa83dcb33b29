namespace Reference.Coyote.Reports;

/// <summary>A line of source code. The file is null if its assembly has no symbols.</summary>
internal readonly record struct Place(string? File, int Line)
{
    /// <summary>Returns nothing if the source isn't on this machine.</summary>
    public static string[] LinesOf(string file)
    {
        try
        {
            return System.IO.File.ReadAllLines(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [];
        }
    }

    public override string ToString() => File is null ? "" : $"{Path.GetFileName(File)}:{Line}";
}
