using Reference.Checking;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Coyote;

/// <summary>Coyote's exhaustive search and our explorer share only the world, so each vouches for the other.</summary>
public class ExhaustedCoresTests
{
    [Fact, Trait("Tier", "Full")]
    public void Coyote_reaches_the_states_of_the_explorer_in_a_small_world() => AssertSameStates("heartbeat");

    [Theory, Trait("Tier", "Nightly"), InlineData("failover"), InlineData("epoch")]
    public void Coyote_reaches_the_states_of_the_explorer(string form) => AssertSameStates(form);

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("failover", "D10"), InlineData("failover", "E2"), InlineData("failover", "E4")]
    [InlineData("epoch", "A10"), InlineData("epoch", "B2"), InlineData("epoch", "C3")]
    [InlineData("heartbeat", "E5"), InlineData("heartbeat", "E6"), InlineData("heartbeat", "E11")]
    public void Coyote_finds_a_known_bug(string form, string bug) =>
        Assert.NotNull(ExhaustedCores.Of(form, ZooBugs.Find(bug)!.AddTo(Rules.Correct)).Broken);

    private static void AssertSameStates(string form)
    {
        var found = ExhaustedCores.Of(form, Rules.Correct);
        Assert.True(found.Result is { IsComplete: true }, $"{found.Broken}{found.Result}");
        Assert.Equal(found.Explorer().Order(), found.States.Order());
    }
}
