using System.Diagnostics;
using Reference.Commands;

namespace Reference.Bench.HalfDead;

/// <summary>Lets the disks of real servers hang, through a library that it compiles with gcc.</summary>
internal sealed class HangingDisks
{
    private const string SickFolder = "sick-disk";

    private readonly string _library;

    public HangingDisks(string folder)
    {
        var source = Path.Combine(AppContext.BaseDirectory, "HalfDead", "hang.c");
        _library = Path.Combine(folder, "hang.so");
        // .NET looks up the functions of "libc" in that very library, so ours must go by its name.
        using var compiler =
            Process.Start("gcc", ["-shared", "-fPIC", "-O2", "-Wl,-soname,libc.so", "-o", _library, source]);
        compiler.WaitForExit();
        if (compiler.ExitCode != 0) throw new InvalidOperationException($"gcc can't compile {source}");
    }

    public static void HangFlushes(ClusterProcess server) => File.WriteAllBytes(Flushes(server), []);

    public static void HangAll(ClusterProcess server)
    {
        HangFlushes(server);
        File.WriteAllBytes(Writes(server), []);
    }

    public static void Mend(ClusterProcess server)
    {
        File.Delete(Flushes(server));
        File.Delete(Writes(server));
    }

    /// <summary>Must be called before the server starts.</summary>
    public void Fit(ClusterProcess server) => server.Launcher =
    [
        .. server.Launcher, "env", $"LD_PRELOAD={_library}", $"HANG_FLUSHES={Flushes(server)}",
        $"HANG_WRITES={Writes(server)}",
    ];

    /// <summary>Gives a fitted broker a second log folder, which alone can hang.</summary>
    public static void AddSickFolder(ClusterProcess broker)
    {
        File.WriteAllLines(broker.Configuration, File.ReadAllLines(broker.Configuration).Select(line =>
            line.StartsWith("log.dirs=", StringComparison.Ordinal) ? $"{line},{broker.Folder}/{SickFolder}" : line));
        broker.Launcher = [.. broker.Launcher, $"HANG_FOLDER=/{SickFolder}"];
    }

    public static bool IsInSickFolder(ClusterProcess broker, string log) =>
        Directory.Exists(Path.Combine(broker.Folder, SickFolder, log));

    private static string Flushes(ClusterProcess server) => Path.Combine(server.Folder, "flushes-hang");

    private static string Writes(ClusterProcess server) => Path.Combine(server.Folder, "writes-hang");
}
