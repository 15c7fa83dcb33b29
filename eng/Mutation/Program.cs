using Reference.Mutation.Running;

namespace Reference.Mutation;

/// <summary>The mutation testing program. The <c>mutate</c> command validates the user's options, and then starts this
/// program.</summary>
internal static class Program
{
    private static int Main(string[] arguments)
    {
        if (arguments is [Worker.Argument, var mutants]) return Worker.Serve(int.Parse(mutants));
        if (arguments is not [var root, var core, var seed, var count, var seconds, var json, .. var only])
            return Fail(2, "Use: dotnet run -c Release --project src/Reference -- mutate");
        try
        {
            // Create the output file first, so that the user learns of a wrong path without a long wait.
            using var file = json == "-" ? TextWriter.Null : File.CreateText(json);
            using var experiment =
                new Experiment(new(root, core, ulong.Parse(seed), int.Parse(count), double.Parse(seconds), only));
            var report = experiment.Run();
            foreach (var line in report.Lines()) Console.WriteLine(line);
            file.WriteLine(report.ToJson());
            return 0;
        }
        catch (Exception e) when (e.GetBaseException()
            is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return Fail(1, e.GetBaseException().Message);
        }
    }

    private static int Fail(int exitCode, string message)
    {
        Console.Error.WriteLine(message);
        return exitCode;
    }
}
