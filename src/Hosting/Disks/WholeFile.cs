namespace Reference.Hosting;

internal static class WholeFile
{
    private const UnixFileMode OnlyTheUser = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Replaces a file in one step, so that a server never reads half of it. Only the user can read a secret
    /// one, from its first byte on, and any other keeps its permissions.</summary>
    public static void Replace(string path, byte[] bytes, bool isSecret)
    {
        if (File.Exists(path)) path = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        var draft = $"{path}.new";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = isSecret ? OnlyTheUser : File.Exists(path) ? File.GetUnixFileMode(path) : null;
        File.Delete(draft);
        using (var file = new FileStream(draft, options))
        {
            file.Write(bytes);
            file.Flush(flushToDisk: true);
        }
        File.Move(draft, path, overwrite: true);
    }
}
