using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Reference.Checking.Tools.Sharding;
using Reference.Mutation.Making;
using Reference.Mutation.Reporting;
using Reference.Mutation.Running;

namespace Reference.Mutation;

/// <summary>The folder of the repository, and the options of the command <c>mutate</c>.</summary>
internal sealed record Options(string Root, string Core, ulong Seed, int Count, double Seconds, string[] Only);

/// <summary>Chooses small changes to the protocols' code (mutants), compiles them into one build, and tests whether the
/// simulations or unit tests detect each change.</summary>
internal sealed class Experiment(Options options, Shard shard) : IDisposable
{
    /// <summary>Mutation testing first simulates the correct code, to learn which lines each simulation reaches. Some
    /// lines run only rarely, so the correct code gets this many times as many steps as each faulty
    /// version.</summary>
    private const int ControlFactor = 5;

    /// <summary>How many simulated steps count as one second.</summary>
    private const int StepsPerSecond = 50_000;

    private readonly Dictionary<string, string> _equivalents = Equivalents.Parse(
        Directory.EnumerateFiles(Path.Combine(options.Root, Equivalents.Folder)).SelectMany(File.ReadLines));

    private readonly string _folder = Directory.CreateTempSubdirectory("mutate-").FullName;
    private readonly HashSet<string> _existing = [];
    private readonly Sources _sources = new(options.Root);

    public Report Run()
    {
        var cores = Core.Named(options.Core);
        var projects = cores.Select(core => core.Project).Distinct().ToDictionary(name => name, _sources.Project);
        Mutant[] mutants = [.. cores.SelectMany(core => Choose(core, projects[core.Project]))];
        if (options.Only.Except(mutants.Select(m => m.Id)).FirstOrDefault() is { } unknown)
            throw new InvalidDataException($"There is no mutant {unknown}. Its method may have been edited.");

        if (cores.Length == Core.All.Length && _equivalents.Keys.Except(_existing).ToList() is [_, ..] stale)
            Console.Error.WriteLine($"{Equivalents.Folder} lists mutants that are gone: {string.Join(' ', stale)}");

        Build(projects, mutants);
        var mutated = cores.Where(core => Share(core, mutants).Any());
        var results = Partitioner.Create(mutated, EnumerablePartitionerOptions.NoBuffering).AsParallel().AsOrdered()
            .SelectMany(core => Try(core, mutants, new(projects[core.Project])));
        return new(options.Seed, options.Seconds, [.. results])
        {
            Sample = Mutant.Hash(string.Join(' ', mutants.Select(m => m.Id))),
        };
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Returns the mutants of a core that this shard tries, with their numbers.</summary>
    private IEnumerable<(int Number, Mutant Mutant)> Share(Core core, Mutant[] mutants) =>
        mutants.Index().Where(m => core.Owns(m.Item.File) && shard.Has(m.Index));

    private Mutant[] Choose(Core core, Compilation project)
    {
        var all = project.SyntaxTrees.Where(file => core.Owns(file.FilePath))
            .SelectMany(file => new Changes(project.GetSemanticModel(file)).All()).DistinctBy(m => m.Id).ToArray();
        _existing.UnionWith(all.Select(m => m.Id));
        Mutant[] chosen = options.Only.Length > 0 ? [.. all.Where(m => options.Only.Contains(m.Id))]
            : [.. Sample.Draw(all, options.Seed, m => Schemata.Compiles(project, m)).Take(options.Count)];
        Console.Error.WriteLine($"{core.Name}: chose {chosen.Length} of {all.Length} changes, "
            + $"in {chosen.DistinctBy(m => m.File).Count()} of {all.DistinctBy(m => m.File).Count()} files");
        return chosen;
    }

    /// <summary>Copies the mutation testing tool to a temporary folder. Then compiles the mutated protocol code and its
    /// unit tests into that folder.</summary>
    private void Build(Dictionary<string, Compilation> projects, Mutant[] mutants)
    {
        foreach (var file in Directory.EnumerateFiles(AppContext.BaseDirectory))
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));
        foreach (var project in projects.Values) Sources.Compile(Schemata.Insert(project, mutants), _folder);
        Sources.Compile(_sources.UnitTests(projects.Keys), _folder);
    }

    private IEnumerable<Result> Try(Core core, Mutant[] mutants, RuleFinder rules)
    {
        using var worker = new WorkerProcess("dotnet", Path.Combine(_folder, "Reference.Mutation.dll"), Worker.Argument,
            $"{mutants.Length}");
        var steps = (long)(options.Seconds * StepsPerSecond);
        var control = ControlRun.Make(worker, Simulations.Of(core), new UnitTests(_folder).Of(core),
            new(Method.Pin, core.Name), ControlFactor * steps);
        Console.Error.WriteLine($"{core.Name}: without a mutant, {control.Tests.Length} unit tests and "
            + $"{control.Simulations.DistinctBy(s => s.Check.Name).Count()} simulations pass");
        foreach (var (number, m) in Share(core, mutants))
        {
            var verdict = new Trial(worker, control, number, steps).Run();
            Console.Error.WriteLine($"{m.Id} {m.File}:{m.Line}: {m.Change}: "
                + (verdict.Fate == Fate.Survived ? "survived" : $"found by {verdict.Details}"));
            yield return new(m.Id, core.Name, m.File, m.Line, ProtocolCode.NameOf(m.Member), rules.Of(m), m.Kind,
                m.Change, verdict, _equivalents.GetValueOrDefault(m.Id))
            {
                Number = number,
            };
        }
    }
}
