using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Packages;

/// <summary>Tests <c>eng/Run.targets</c> on a small program that stands in for ours.</summary>
[Trait("Tier", "Nightly")]
public sealed class DotnetRunTests
{
    [Fact]
    public async Task Dotnet_run_builds_without_analyzers_and_only_after_a_file_has_changed()
    {
        using var folder = new TemporaryFolder();
        var (clone, builds) = (folder.At("my clone"), folder.At("builds.txt"));
        var targets = Installed.InRepository("Directory.Build.targets");
        var project = Directory.CreateDirectory($"{clone}/src/Reference").FullName;
        File.WriteAllText($"{project}/Reference.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <RepositoryRoot>{clone}/</RepositoryRoot>
                <DirectoryBuildTargetsPath>{targets}</DirectoryBuildTargetsPath>
              </PropertyGroup>
              <Target Name="DeleteStalePage" />
              <Target Name="Count" BeforeTargets="CoreBuild">
                <WriteLinesToFile File="{builds}" Lines="analyzers=$(RunAnalyzers)" />
              </Target>
            </Project>
            """);
        File.WriteAllText($"{project}/Program.cs",
            "System.Console.Write(typeof(Program).Assembly.GetType(\"Added\")); namespace Reference.Kernel { }");

        Assert.Equal("", await Run());
        Assert.Equal("", await Run());
        Assert.Equal(["analyzers=false"], File.ReadLines(builds));

        File.WriteAllText($"{project}/Added.cs", "class Added;");
        Assert.Equal("Added", await Run());
        File.Delete($"{project}/Added.cs");
        Assert.Equal("", await Run());

        async Task<string> Run()
        {
            var ran = await Installed.Run("env", "",
                "MSBUILDDISABLENODEREUSE=1", "dotnet", "run", "--project", project);
            Assert.True(ran.IsSuccess, ran.StandardOutput + ran.StandardError);
            return ran.StandardOutput;
        }
    }
}
