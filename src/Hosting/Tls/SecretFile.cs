using System.Text;

namespace Reference.Hosting.Tls;

/// <summary>Writes files with keys and passwords.</summary>
internal static class SecretFile
{
    public static void Write(string path, string text) =>
        WholeFile.Replace(path, Encoding.UTF8.GetBytes(text), isSecret: true);
}
