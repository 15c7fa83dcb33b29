using Microsoft.Coyote;

namespace Reference.Checking.Tools.Coyote;

/// <summary>The strategies by which Microsoft Coyote chooses the next event. The command <c>coyote</c> accepts their
/// names.</summary>
public static class CoyoteStrategies
{
    private const int PriorityChanges = 10, Delays = 10, CoinFlips = 3;

    public static ImmutableArray<string> Names { get; } =
        ["random", "probabilistic", "pct", "fair-pct", "delay", "fair-delay", "qlearning"];

    /// <summary>Returns whether the given scheduling strategy of Microsoft Coyote needs a separate task for each
    /// simulated server. All strategies except <c>random</c> do.</summary>
    public static bool NeedsTasks(string name) => name != "random";

    public static Configuration Of(string name, uint iterations, uint seed)
    {
        var configuration = Configuration.Create().WithTestingIterations(iterations).WithRandomGeneratorSeed(seed);
        return name switch
        {
            "random" => configuration.WithRandomStrategy(),
            "probabilistic" => configuration.WithProbabilisticStrategy(CoinFlips),
            "pct" => configuration.WithPrioritizationStrategy(isFair: false, PriorityChanges),
            "fair-pct" => configuration.WithPrioritizationStrategy(isFair: true, PriorityChanges),
            "delay" => configuration.WithDelayBoundingStrategy(isFair: false, Delays),
            "fair-delay" => configuration.WithDelayBoundingStrategy(isFair: true, Delays),
            "qlearning" => configuration.WithQLearningStrategy(),
            _ => throw new ArgumentOutOfRangeException(nameof(name), name,
                $"must be one of {string.Join(", ", Names)}"),
        };
    }
}
