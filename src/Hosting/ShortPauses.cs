using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Reference.Hosting;

/// <summary>Gives this process a garbage collector that marks old objects in the background, so that its pauses don't
/// grow with the data. The program's own settings favour throughput, and stop a server with a million znodes for a
/// third of a second.</summary>
internal static partial class ShortPauses
{
    private const string Concurrent = "DOTNET_gcConcurrent", YoungSize = "DOTNET_GCgen0size";

    // Each collection copies all writes that are under way, so with .NET's few megabytes it would do little else.
    private const long YoungBytes = 64L << 20, YoungShare = 16;

    /// <summary>Starts this program again in the same process, because .NET reads the settings only at its start. It
    /// must be called before the program does anything else. It returns only if the settings stay as they are: because
    /// <c>DOTNET_gcConcurrent</c> is set, under a debugger, or outside Linux.</summary>
    public static void Restart()
    {
        if (!OperatingSystem.IsLinux() || Debugger.IsAttached || Environment.ProcessPath is not { } program
            || Environment.GetEnvironmentVariable(Concurrent) is not null)
            return;
        try
        {
            var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1];
            var young = Math.Min(YoungBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / YoungShare);
            if (SetVariable(Concurrent, "1", replace: 1) != 0) return;
            _ = SetVariable(YoungSize, young.ToString("x", CultureInfo.InvariantCulture), replace: 0);
            FreeDiagnosticPort();
            _ = Execute(program, [.. arguments, null]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without /proc, the server runs with the program's own settings.
        }
    }

    /// <summary>The next runtime needs the same name for the socket that tools such as dotnet-trace use.</summary>
    private static void FreeDiagnosticPort()
    {
        if (!Directory.Exists(Path.GetTempPath())) return;
        foreach (var path in Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*"))
            File.Delete(path);
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int replace);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, [In] string?[] arguments);
}
