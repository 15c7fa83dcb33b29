using System.Diagnostics;

namespace Reference.Systematic.Architecture;

public class Formatting
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task All_code_is_formatted_by_dotnet_format()
    {
        string[] arguments =
            ["format", "whitespace", "--folder", "--verify-no-changes", "--exclude", "**/bin/", "**/obj/"];
        using var format = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = RuleIndex.Root(),
            RedirectStandardError = true,
        })!;
        var problems = await format.StandardError.ReadToEndAsync();
        await format.WaitForExitAsync();
        Assert.True(format.ExitCode == 0, $"Run 'dotnet format whitespace --folder' to correct this:\n{problems}");
    }
}
