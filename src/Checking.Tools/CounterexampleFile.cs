namespace Reference.Checking.Tools;

/// <summary>Saves and loads counterexamples. A counterexample is a simulated run that breaks an invariant.</summary>
public static class CounterexampleFile
{
    /// <summary>Writes a counterexample to a file, and creates the folder if necessary.</summary>
    public static void Save(this Counterexample counterexample, string path)
    {
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder) Directory.CreateDirectory(folder);
        File.WriteAllText(path, counterexample.ToJson());
    }

    /// <summary>Reads a counterexample from a file.</summary>
    /// <exception cref="InvalidDataException">The file contains something else, or has a later format.</exception>
    public static Counterexample Load(string path) => Counterexample.Parse(File.ReadAllText(path));

    /// <summary>Returns whether a file contains a counterexample. Only the beginning of the file is read.</summary>
    public static bool IsCounterexample(string path)
    {
        using var file = File.OpenRead(path);
        var bytes = new byte[64];
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        var head = System.Text.Encoding.UTF8.GetString(bytes, 0, length);
        return head.TrimStart().StartsWith('{') && head.Contains("\"counterexample\"", StringComparison.Ordinal);
    }
}
