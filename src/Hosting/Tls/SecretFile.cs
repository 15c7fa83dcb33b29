using System.Text;

namespace Reference.Hosting.Tls;

/// <summary>Writes files with keys and passwords.</summary>
internal static class SecretFile
{
    /// <summary>Replaces a file in one step, so that a server never reads half of it. Only the user can read it, from
    /// its first byte on.</summary>
    public static void Write(string path, string text)
    {
        var draft = $"{path}.new";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        File.Delete(draft);
        using (var file = new FileStream(draft, options))
        {
            file.Write(Encoding.UTF8.GetBytes(text));
            file.Flush(flushToDisk: true);
        }
        File.Move(draft, path, overwrite: true);
    }
}
