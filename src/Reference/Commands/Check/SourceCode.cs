using Reference.Admin;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Finds the repository in which this program was built.</summary>
internal static class SourceCode
{
    public const string MutationTool = "eng/Mutation/Mutation.csproj";

    /// <exception cref="UserError">The program runs outside a clone of the repository.</exception>
    public static string Find(string command) => Clone.Around(AppContext.BaseDirectory)
        ?? throw new UserError($"The command {command} needs the source code. In a clone of the repository, "
            + $"use: dotnet run -c Release --project src/Reference -- {command}");
}
