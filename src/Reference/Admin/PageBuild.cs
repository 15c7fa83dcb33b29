using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Reference.Hosting;

namespace Reference.Admin;

/// <summary>Builds the web page in the clone from which this program runs, because <c>dotnet run</c> leaves it
/// out.</summary>
internal static class PageBuild
{
    public const string Announcement = "The web page is being built, which takes about a minute the first time.";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    /// <summary>The runtime's folder is <c>shared/Microsoft.NETCore.App/VERSION</c> beside the program
    /// <c>dotnet</c>, which needn't be on the PATH.</summary>
    private static string Dotnet => Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../..",
        OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet")) is var file && File.Exists(file) ? file : "dotnet";

    /// <summary>Brings the page up to date, and returns the path of its archive.</summary>
    /// <exception cref="UserError">The program runs outside a clone, or the build has failed.</exception>
    public static string Run()
    {
        var clone = Clone.Around(AppContext.BaseDirectory)
            ?? throw new UserError("this program has no page: make it with dotnet build, without -p:BuildPage=false");
        var configuration = typeof(PageBuild).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!;
        Console.Error.WriteLine(Announcement);
        var build = Process.Start(new ProcessStartInfo(Dotnet,
        [
            "build", Path.Combine(clone, "src", "Reference"), "-c", configuration.Configuration, "-t:BuildPage",
            // A build node that outlives its build would keep the output open.
            "-p:RunAnalyzers=false", "-nodeReuse:false", "-verbosity:quiet",
        ])
        { RedirectStandardOutput = true })!;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => build.Kill(entireProcessTree: true);
        var (output, clock) = (build.StandardOutput.ReadToEndAsync(), Stopwatch.StartNew());
        while (!build.WaitForExit(ProgressInterval))
            Console.Error.WriteLine($"Building the web page ({clock.Elapsed.TotalSeconds:F0} s)");
        return build.ExitCode == 0 ? Path.Combine(clone, "eng", "Site", "obj", "page", "site.pack")
            : throw new UserError($"the web page can't be built:\n{output.Result.Trim()}");
    }
}
