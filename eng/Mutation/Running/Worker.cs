using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>A request to a worker process: "inject the bug with the number <c>Mutant</c>, and then run this simulation
/// or unit test".</summary>
internal sealed record Order(Check Check, int Mutant);

/// <summary>The child process that runs mutated code. The process reads one <see cref="Order"/> from each line of its
/// standard input, and prints one <see cref="Outcome"/> for each.</summary>
internal static class Worker
{
    public const string Argument = "worker";

    public static int Serve(int mutants)
    {
        var tests = LoadTests();
        while (Console.ReadLine() is { } line)
        {
            var order = JsonSerializer.Deserialize<Order>(line)!;
            if (order.Mutant != MutantSwitch.Active) tests = LoadTests();
            (MutantSwitch.Active, MutantSwitch.Visits) = (order.Mutant, new long[mutants]);
            var before = Environment.CpuUsage.TotalTime;
            var outcome = Run(order.Check, tests) with { Visits = MutantSwitch.Visits };
            var seconds = (Environment.CpuUsage.TotalTime - before).TotalSeconds;
            Console.WriteLine(JsonSerializer.Serialize(outcome with { Seconds = seconds }));
        }
        return 0;
    }

    /// <summary>Loads a fresh copy of the test assembly, which resets the tests' static fields. Values computed with
    /// one injected bug must not affect the tests of the next bug.</summary>
    private static Lazy<UnitTests> LoadTests() => new(() => new(AppContext.BaseDirectory));

    private static Outcome Run(Check check, Lazy<UnitTests> tests)
    {
        try
        {
            return check.Method switch
            {
                Method.Start => InitializeStaticFields(),
                Method.Hostile or Method.Walk => Simulations.Walk(check),
                Method.Explore => Simulations.Explore(check),
                Method.Pin => Simulations.Pin(check),
                _ => tests.Value.Run(check),
            };
        }
        catch (Exception e)
        {
            var cause = e.GetBaseException();
            return new(new Failure(Fate.Exception, $"{cause.GetType().Name}: {cause.Message.Split('\n')[0]}"));
        }
    }

    /// <summary>Runs the static constructors of the protocols and simulations before mutation testing begins.
    /// Otherwise, a constructor could run mutated code and leave a wrong value in a static field.</summary>
    private static Outcome InitializeStaticFields()
    {
        var types = Core.All.Select(core => core.Project).Concat(["Worlds", "Specifications"]).Distinct()
            .SelectMany(project => Assembly.Load($"Reference.{project}").GetTypes()).ToList();
        // A generic type has its own static fields for each type argument. The fields show which arguments are in use.
        var generics = types.SelectMany(type => type.GetRuntimeFields()).Select(field => field.FieldType)
            .Where(type => type.IsGenericType && types.Contains(type.GetGenericTypeDefinition()));
        foreach (var type in types.Concat(generics).Where(t => !t.ContainsGenericParameters && !t.Name.StartsWith('<')))
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        return new();
    }
}
