using Reference.Checking;
using Reference.Ensemble.Origins;
using Reference.Simulation.Ids;
using Reference.Zab;

namespace Reference.Systematic.Worlds;

/// <summary>Explores <see cref="IdAgreement"/>. Without one of its clauses, the search must find the harm.</summary>
[Trait("Rule", "ZAB-ID-1")]
public class IdWorldTests
{
    [Fact, Trait("Tier", "Full")]
    public void A_leader_that_commits_its_proposal_at_once_leaves_two_ids() =>
        Assert.Equal(IdWorld.OneIdIsCommitted, BrokenBy((rule, random) =>
            rule.Next(random, 1) is { } id ? id with { IsCommitted = true } : null, proposals: 0, faults: 1));

    [Fact, Trait("Tier", "Nightly")]
    public void A_leader_that_ignores_earlier_proposals_leaves_two_ids() =>
        Assert.Equal(IdWorld.OneIdIsCommitted, BrokenBy((rule, random) => rule.Next(random, 1) switch
        {
            { IsCommitted: false } id when rule.Zab.Leading?.Epoch == id.Epoch => id with { Value = random },
            var id => id,
        }, proposals: 0, faults: 1));

    [Fact, Trait("Tier", "Full")]
    public void A_leader_that_catches_up_without_the_id_is_refused() =>
        Assert.Equal(IdWorld.NoMemberIsRefused, BrokenBy((rule, random) =>
            rule.Zab is { Leading: not null, Phase: Phase.Discovery } ? rule.Own.Id : rule.Next(random, 1)));

    [Fact, Trait("Tier", "Full")]
    public void No_id_is_committed_if_followers_ignore_proposals() =>
        Assert.Equal(IdWorld.IdGetsCommitted, BrokenBy((rule, random) =>
            rule.Zab.Leading is null ? rule.Own.Id : rule.Next(random, 1)));

    [Fact, Trait("Rule", "ZAB-ID-2"), Trait("Tier", "Full")]
    public void A_server_that_is_upgraded_before_the_id_is_committed_is_let_in()
    {
        var start = new IdWorld(new(Terms: 1, Proposals: 1, Faults: 0, Older: 1), narrates: false);
        var found = Explorer.Run(new WorldModel<IdWorld>(() => start));

        Assert.True(found.Fixpoint, $"{found}");
    }

    [Fact, Trait("Tier", "Nightly")]
    public void Random_runs_with_many_terms_and_faults_break_no_property()
    {
        var start = new IdWorld(new(Terms: 5, Proposals: 2, Faults: 6), narrates: false);
        var runs = SimulatedRuns.Run("ensemble-id", () => start, 1, 20_000, null, 250);

        Assert.Null(runs.Found);
        Assert.All(IdWorld.Goals, goal => Assert.NotEqual(0, runs.Reached[goal]));
    }

    private static string? BrokenBy(Func<IdAgreement, ulong, EnsembleId?> wrong, int proposals = 1, int faults = 0)
    {
        var setup = new IdSetup(Terms: 2, proposals, faults) { Next = wrong };
        return Explorer.Run(new WorldModel<IdWorld>(() => new(setup, narrates: false))).Violation?.Broken.Claim;
    }
}
