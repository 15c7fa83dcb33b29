using System.Xml.Linq;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class PublicApiTests
{
    /// <summary>The compiler loads these assemblies, and no program can use them.</summary>
    private static readonly string[] Generators = ["Reference.Fingerprints.dll", "Reference.Traces.dll"];

    /// <summary>The projects whose assemblies aren't beside these tests.</summary>
    private static readonly string[] BuiltApart = ["Aspire", "Coyote"];

    [Fact]
    public async Task Every_type_and_member_that_the_released_manual_shows_still_exists()
    {
        var release = await ReleasedBuild.Last;
        var names = Directory.GetFiles(release.Folder, "Reference*.dll").Select(file => Path.GetFileName(file))
            .Except(Generators).Order().ToList();
        foreach (var project in BuiltApart)
        {
            Assert.Contains($"Reference.{project}.dll", names);
            await Checkout.Run(
                "dotnet", "build", $"src/{project}", "-c", "Release", "--no-restore", "--no-dependencies");
        }
        await Checkout.Run("dotnet", "tool", "restore");
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("breaks.xml"), "<Suppressions />");

        await Checkout.Run("dotnet", "apicompat", "--enable-rule-cannot-change-parameter-name",
            "--generate-suppression-file", "--suppression-output-file", folder.At("breaks.xml"),
            "--left", string.Join(',', names.Select(name => Path.Combine(release.Folder, name))),
            "--right", string.Join(',', names.Select(Today)),
            "--right-assembly-references", Today("Reference.Tools.dll"));

        var broken = XDocument.Load(folder.At("breaks.xml")).Descendants("Target").Select(target => target.Value);
        Assert.Equal("", string.Join('\n', broken.Where((await ReleasedApi.ReadAsync()).Contains)));
    }

    private static string Today(string assembly) => Path.Combine(BuiltApart.Contains(assembly.Split('.')[1])
        ? Installed.InRepository($"src/{assembly.Split('.')[1]}/bin/Release/net11.0")
        : AppContext.BaseDirectory, assembly);
}
