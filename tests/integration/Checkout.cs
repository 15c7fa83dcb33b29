using CliWrap;
using CliWrap.Buffered;
using Reference.Integration.Clients;
using Reference.Integration.Operating;

namespace Reference.Integration;

internal static class Checkout
{
    /// <summary>Runs a tool such as <c>git</c> or <c>dotnet</c> in the repository's root folder, and returns its
    /// output. The test fails if the tool does.</summary>
    public static async Task<string> Run(string tool, params IEnumerable<string> arguments) =>
        Operator.AssertSuccess(await Cli.Wrap(tool).WithArguments(arguments)
            .WithWorkingDirectory(Installed.InRepository(""))
            // A build node that outlives its build would keep the output open.
            .WithEnvironmentVariables(variables => variables.Set("MSBUILDDISABLENODEREUSE", "1")
                // After a build without analyzers, such as that of the packages, one with them compiles all again.
                .Set("RunAnalyzers", "false"))
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync());
}
