namespace Reference.Coyote.Runs;

/// <summary>Mostly stays with the running operation.</summary>
internal class ProbabilisticStrategy(Plan plan) : Strategy(plan)
{
    private const int StepsPerSwitch = 8;

    protected override object Any(List<object> enabled, object current) =>
        enabled.Contains(current) && Below(StepsPerSwitch) > 0 ? current : enabled[Below(enabled.Count)];
}
