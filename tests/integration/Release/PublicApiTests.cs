using Reference.Integration.Clients;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Full")]
public sealed class PublicApiTests
{
    /// <summary>The compiler loads these assemblies, and no program can use them.</summary>
    private static readonly string[] Generators = ["Reference.Fingerprints.dll", "Reference.Traces.dll"];

    [Fact]
    public async Task Every_released_type_member_and_parameter_name_still_exists()
    {
        var release = await ReleasedBuild.Last;
        var names = Directory.GetFiles(release.Folder, "Reference*.dll").Select(file => Path.GetFileName(file))
            .Except(Generators).Order().ToList();
        Assert.Contains("Reference.Coyote.dll", names);
        await Checkout.Run("dotnet", "build", "src/Coyote", "-c", "Release", "--no-restore");
        await Checkout.Run("dotnet", "tool", "restore");

        await Checkout.Run("dotnet", "apicompat", "--enable-rule-cannot-change-parameter-name",
            "--left", string.Join(',', names.Select(name => Path.Combine(release.Folder, name))),
            "--right", string.Join(',', names.Select(Today)));
    }

    private static string Today(string assembly) => Path.Combine(assembly == "Reference.Coyote.dll"
        ? Installed.InRepository("src/Coyote/bin/Release/net10.0")
        : AppContext.BaseDirectory, assembly);
}
