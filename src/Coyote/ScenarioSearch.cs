using Microsoft.Coyote;
using Microsoft.Coyote.SystematicTesting;
using Reference.Coyote.Runs;
using Reference.Coyote.Scenarios;

namespace Reference.Coyote;

/// <summary>Looks for a scenario that fails, and then for a smaller one.</summary>
internal sealed class ScenarioSearch(
    Func<object> create, IReadOnlyList<Operation> operations, int runs, Action<Configuration>? configure)
{
    /// <summary>A smaller scenario gets more runs, because it has fewer chances to show the bug.</summary>
    private const int ShrinkingFactor = 2;

    /// <summary>How often the sequential results must repeat before a failure is blamed on concurrency.</summary>
    private const uint Confirmations = 8;

    /// <summary>An outcome of a sequential call, which is an exception only if all have been.</summary>
    private Outcome? _example;

    private sealed record Finding(Trial Trial, Search Search, Failure Failure, bool IsSequential);

    public void Check(int scenarios)
    {
        if (FirstFailure(Scenario.Generate(operations).Take(scenarios), (uint)runs) is not { } found)
        {
            if (!_example!.Throws) return;
            throw new InvalidOperationException(
                $"Nothing was tested, because no call has returned. For example, one {_example.Describe(new())}.");
        }
        while (!found.Failure.IsUncontrolled && FirstFailure(
            found.Trial.Scenario.Simpler().Where(it => found.IsSequential || it.Orders().Skip(1).Any()),
            (uint)runs * ShrinkingFactor) is { } smaller) found = smaller;
        Throw(found with { Failure = found.Search.WithReport(found.Search.Shrink(found.Failure)) });
    }

    /// <param name="name">A scenario, <c>@</c> and a plan.</param>
    public void Replay(string name)
    {
        if (name.Split('@') is not [var calls, var plan] || Scenario.Parse(calls, operations) is not { } scenario)
        {
            throw new InvalidOperationException(
                $"COYOTE_REPLAY is '{name}', which names no scenario of these operations. Copy it from the failure.");
        }
        var trial = new Trial(scenario, create, operations);
        if (Sequentially(trial, Confirmations) is { } found)
            Throw(found with { Failure = found.Search.WithReport(found.Failure) });
        var search = SearchOf(trial.RunConcurrently);
        if (search.Replay(Plan.Parse(plan)) is { } failure) Throw(new(trial, search, failure, IsSequential: false));
    }

    private Finding? FirstFailure(IEnumerable<Scenario> scenarios, uint runsOfEach)
    {
        foreach (var scenario in scenarios.DistinctBy(scenario => $"{scenario}"))
        {
            var trial = new Trial(scenario, create, operations);
            if (Sequentially(trial, 1) is { } found) return found;
            if (_example is not { Throws: false }) _example = trial.Expected.MinBy(outcome => outcome.Throws);
            var search = SearchOf(trial.RunConcurrently);
            if (search.Sample(runsOfEach) is { } failure)
                return Sequentially(trial, Confirmations) ?? new(trial, search, failure, IsSequential: false);
        }
        return null;
    }

    private Finding? Sequentially(Trial trial, uint times)
    {
        var search = SearchOf(trial.RunSequentially);
        return search.Sample(times) is { } failure ? new(trial, search, failure, IsSequential: true) : null;
    }

    /// <summary>A stall could expire a timer that no sequential run has seen expire.</summary>
    private Search SearchOf(Action test) => new(
        configuration =>
        {
            configuration.WithLongestStall(TimeSpan.Zero);
            configure?.Invoke(configuration);
        },
        configuration => TestingEngine.Create(configuration, test));

    private static void Throw(Finding found) => CoyoteTest.ThrowIfFailed(
        found.Failure, found.IsSequential ? " with one call at a time" : "", prefix: $"{found.Trial.Scenario}@");
}
