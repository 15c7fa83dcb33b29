using Reference.Chaos;

namespace Reference.Systematic.Chaos;

public class FaultPlanTests
{
    private const int Samples = 2000;

    [Fact]
    public void The_same_seed_gives_the_same_attacks()
    {
        Assert.Equal(Describe(7), Describe(7));
        Assert.NotEqual(Describe(7), Describe(8));

        static string Describe(int seed) => string.Join('\n',
            FaultPlan.Draw(seed).Take(20).Select(attack => $"{string.Join(' ', attack.Faults)} {attack.RestMs}"));
    }

    [Fact]
    public void Most_attacks_leave_a_majority_running_and_some_hit_all_processes()
    {
        var attacks = FaultPlan.Draw(1).Take(Samples).ToList();
        Assert.InRange(attacks.Count(a => a.IsSurvivable), Samples * 6 / 10, Samples * 8 / 10);
        Assert.Contains(attacks, a => a.Faults.Length == 2 * FaultPlan.PerKind);
    }

    [Fact]
    public void With_several_log_folders_one_broker_loses_each_of_them_and_the_others_none()
    {
        Assert.DoesNotContain(FaultsOf(logDirs: 1), fault => fault.Kind == FaultKind.LoseFolder);
        Assert.Equal(FaultKind.LoseFolder, FaultsOf(logDirs: 2).First().Kind);
        var losses = FaultsOf(logDirs: 2).Where(fault => fault.Kind == FaultKind.LoseFolder).ToList();
        Assert.InRange(Assert.Single(losses.Select(fault => fault.Process).Distinct()), 3, 5);
        Assert.Equal([0, 1], losses.Select(fault => fault.Folder).Distinct().Order());

        static IEnumerable<Fault> FaultsOf(int logDirs) =>
            FaultPlan.Draw(1, logDirs).Take(Samples).SelectMany(attack => attack.Faults);
    }

    [Fact]
    public void An_attack_hits_each_process_at_most_once()
    {
        foreach (var attack in FaultPlan.Draw(1).Take(Samples))
            Assert.Equal(attack.Faults.Length, attack.Faults.Select(f => f.Process).Distinct().Count());
    }
}
