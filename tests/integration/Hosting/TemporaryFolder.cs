namespace Reference.Integration.Hosting;

/// <summary>A folder on the real disk that is deleted at the end of the test.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("reference-").FullName;

    public string At(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Copies the folder while a server uses it. The copy contains what would remain if the server were killed
    /// now.</summary>
    public TemporaryFolder Copy()
    {
        var copy = new TemporaryFolder();
        foreach (var file in Directory.EnumerateFiles(Path, "*", SearchOption.AllDirectories))
        {
            var to = copy.At(System.IO.Path.GetRelativePath(Path, file));
            Directory.CreateDirectory(System.IO.Path.GetDirectoryName(to)!);
            // .NET refuses to read a file that a server has locked.
            if (System.IO.Path.GetFileName(file) == "lock") continue;
            File.Copy(file, to);
            // With the original's time, a server would take the file for a restored one.
            File.SetLastWriteTimeUtc(to, DateTime.UtcNow);
        }
        return copy;
    }

    public void Dispose()
    {
        ServerLogs.KeepThoseIn(Path);
        Directory.Delete(Path, recursive: true);
    }
}
