using System.Diagnostics;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Coyote;

/// <summary>A base class for tests that install the NuGet package Reference.Coyote as a user would, into a copy of
/// <c>tests/coyote</c> outside the repository.</summary>
public abstract class CoyotePackageTestBase : IDisposable
{
    private protected readonly string _folder = Directory.CreateTempSubdirectory("coyote-package").FullName;

    /// <summary>The environment variables for each <c>dotnet</c> command. MSBuild reads them as properties.</summary>
    private protected readonly Dictionary<string, string> _properties = [];

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected async Task Pack()
    {
        var feed = Path.Combine(_folder, "feed");
        var packed = await Dotnet(RuleIndex.Root(),
            $"pack src/Coyote -o \"{feed}\" --artifacts-path \"{Path.Combine(_folder, "artifacts")}\"");
        Assert.True(Directory.Exists(feed), packed);
        var package = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(feed, "*.nupkg")));
        _properties["PackedVersion"] = package["Reference.Coyote.".Length..];
        _properties["RestoreAdditionalProjectSources"] = feed;

        // Use a private NuGet cache. The global one would serve this build of the package to later tests.
        _properties["RestorePackagesPath"] = Path.Combine(_folder, "packages");
        _properties["RestoreAdditionalProjectFallbackFolders"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget/packages");
    }

    private protected void CopyCases()
    {
        foreach (var project in Directory.GetDirectories(Path.Combine(RuleIndex.Root(), "tests/coyote")))
        {
            var copy = Directory.CreateDirectory(Path.Combine(_folder, Path.GetFileName(project))).FullName;
            foreach (var file in Directory.GetFiles(project))
                File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }
    }

    private protected async Task<string> Dotnet(string folder, string arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // A reused MSBuild node would outlive the build and keep its output pipe open.
            Environment = { ["MSBUILDDISABLENODEREUSE"] = "1", ["DOTNET_CLI_UI_LANGUAGE"] = "en" },
        };
        // These processes have a low priority, and by default VSTest gives its host only 90 seconds to start.
        start.Environment["VSTEST_CONNECTION_TIMEOUT"] = "1200";
        foreach (var (name, value) in _properties) start.Environment[name] = value;
        using var dotnet = Process.Start(start)!;
        var output = await Task.WhenAll(dotnet.StandardOutput.ReadToEndAsync(), dotnet.StandardError.ReadToEndAsync());
        await dotnet.WaitForExitAsync();
        return string.Concat(output);
    }
}
