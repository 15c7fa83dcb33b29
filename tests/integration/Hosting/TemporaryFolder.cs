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
        while (true)
        {
            var copy = new TemporaryFolder();
            try
            {
                CopyTo(copy);
                return copy;
            }
            catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException
                && Directory.Exists(Path))
            {
                // The server has deleted or renamed a listed file, so the list is out of date.
                Directory.Delete(copy.Path, recursive: true);
            }
        }
    }

    private void CopyTo(TemporaryFolder copy)
    {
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
    }

    public void Dispose()
    {
        ServerLogs.KeepThoseIn(Path);
        Directory.Delete(Path, recursive: true);
    }
}
