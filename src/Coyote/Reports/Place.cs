namespace Reference.Coyote.Reports;

/// <summary>A line of source code. In code without symbols, it is the line that has called it, if there is one.
/// </summary>
/// <param name="Method">Null unless the code has no symbols.</param>
internal readonly record struct Place(string? File, int Line, string? Method = null)
{
    public bool IsKnown => (File ?? Method) is not null;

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
