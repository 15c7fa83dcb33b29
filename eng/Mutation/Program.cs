using Reference.Checking.Tools.Sharding;
using Reference.Mutation.Reporting;
using Reference.Mutation.Running;

namespace Reference.Mutation;

/// <summary>The mutation testing program. The commands <c>mutate</c> and <c>merge</c> validate the user's options, and
/// then start this program.</summary>
internal static class Program
{
    /// <summary>Stands for a file or a shard that the user hasn't given.</summary>
    private const string None = "-";

    private static int Main(string[] arguments)
    {
        try
        {
            return arguments switch
            {
                [Worker.Argument, var mutants] => Worker.Serve(int.Parse(mutants)),
                ["report", var merged, var json] => Print(() => Report.Of(ShardFile.Merge([merged])), json),
                [var root, var core, var seed, var count, var seconds, var json, var shard, .. var only] =>
                    Run(new(root, core, ulong.Parse(seed), int.Parse(count), double.Parse(seconds), only),
                        Shard.Parse(shard), json),
                _ => Fail(2, "Use: dotnet run -c Release --project src/Reference -- mutate"),
            };
        }
        catch (Exception e) when (e.GetBaseException()
            is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return Fail(1, e.GetBaseException().Message);
        }
    }

    private static int Run(Options options, Shard? shard, string json)
    {
        using var experiment = new Experiment(options, shard ?? Shard.Whole);
        if (shard is not { } part) return Print(experiment.Run, json);

        var report = experiment.Run();
        report.AsShard(part).Save(json);
        return Print(() => report, None);
    }

    private static int Print(Func<Report> make, string json)
    {
        // Create the output file first, so that the user learns of a wrong path without a long wait.
        using var file = json == None ? TextWriter.Null : File.CreateText(json);
        var report = make();
        foreach (var line in report.Lines()) Console.WriteLine(line);
        file.WriteLine(report.ToJson());
        return 0;
    }

    private static int Fail(int exitCode, string message)
    {
        Console.Error.WriteLine(message);
        return exitCode;
    }
}
