using System.CommandLine;

namespace Reference.Bench.Growth;

/// <summary>Runs each trial at several sizes, with the subjects in turns.</summary>
internal static class GrowthCommand
{
    private static readonly Trial[] Trials =
    [
        new ManyZnodes(),
        new ManySessions(),
        new SingleWrites(),
        new SteadyRecords(),
        new WarmRecords(),
        new ManyReplicas(),
        new ManyGroups(IsClassic: true),
        new ManyGroups(IsClassic: false),
        new LargeGroup(),
    ];

    public static Command Create(Option<string?> dir, Option<string> program)
    {
        var only = new Option<string[]>("--only")
        {
            Description = "The trials to run. By default, all run.",
            AllowMultipleArgumentsPerToken = true,
        };
        only.AcceptOnlyFromAmong([.. Trials.Select(trial => trial.Name), "none"]);
        var percents = new Option<int[]>("--percent")
        {
            Description = "The sizes, in percent of each trial's whole size.",
            DefaultValueFactory = _ => [10, 25, 50, 100],
            AllowMultipleArgumentsPerToken = true,
        };
        var old = new Option<string?>("--old") { Description = "The executable of an older build, to compare with." };
        var apache = new Option<bool>("--zookeeper") { Description = "Compare with Debian's ZooKeeper too." };
        var times = new Option<int>("--times") { Description = "Runs of each size.", DefaultValueFactory = _ => 1 };
        var limit = new Option<int>("--limit")
        {
            Description = "After how many seconds a run counts as failed.",
            DefaultValueFactory = _ => 300,
        };
        var keep = new Option<string?>("--keep")
        {
            Description = "A file that collects the results of several calls. The report then covers all of them.",
        };
        var svg = new Option<string?>("--svg") { Description = "Draw the figures against the sizes into this file." };
        var command = new Command("growth", "Measure how time and memory grow with the amount of data.")
        {
            only, percents, program, old, apache, times, limit, keep, svg,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            List<Subject> subjects = [new(Results.Ours, parsed.GetValue(program))];
            if (parsed.GetValue(old) is { } older) subjects.Add(new("older build", older));
            if (parsed.GetValue(apache)) subjects.Add(Subject.ZooKeeper);
            if (parsed.GetValue(apache) && !File.Exists(Subject.Jar))
            {
                Console.Error.WriteLine($"{Subject.Jar} is missing: install Debian's package zookeeper");
                return 2;
            }
            var names = parsed.GetValue(only)!;
            var runs =
                from trial in Trials
                where names.Length == 0 || names.Contains(trial.Name)
                from percent in parsed.GetValue(percents)!
                from round in Enumerable.Range(0, parsed.GetValue(times))
                from subject in round % 2 == 0 ? subjects : subjects.AsEnumerable().Reverse()
                where subject.Program is not null || trial.SuitsZooKeeper
                select (trial, subject, size: Math.Max(1, (int)((long)trial.WholeSize * percent / 100)));
            var (results, hasFailed) = (new Results(parsed.GetValue(keep)), false);
            foreach (var (trial, subject, size) in runs)
            {
                var figures = await TryAsync(trial, subject, size, parsed.GetValue(dir) ?? Path.GetTempPath(),
                    parsed.GetValue(limit), cancellation);
                results.Add(trial, subject, size, figures);
                hasFailed |= figures.Length == 0 && subject.Name == Results.Ours;
            }
            results.Print();
            if (parsed.GetValue(svg) is { } path) File.WriteAllText(path, Chart.Of(results.Curves()));
            return hasFailed ? 1 : 0;
        });
        return command;
    }

    /// <summary>Returns no figures if the servers fail, as an older build may at a large size.</summary>
    private static async Task<Figure[]> TryAsync(Trial trial, Subject subject, int size, string dir, int seconds,
        CancellationToken cancellation)
    {
        var folder = Path.Combine(dir, $"reference-growth-{Guid.NewGuid():N}");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(TimeSpan.FromSeconds(seconds));
        Console.Write($"{subject.Name}, {size:N0} {trial.Items}: ");
        try
        {
            var figures = await trial.RunAsync(subject, size, folder, limit.Token);
            Console.WriteLine(string.Join("; ", figures.Select(f => $"{f.What} {Results.Text(f.Value)} {f.Unit}")));
            return figures;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            Console.WriteLine(limit.IsCancellationRequested ? $"not done after {seconds} s" : $"failed: {e.Message}");
            return [];
        }
        finally
        {
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
