using Reference.Checking;
using Reference.Worlds.Logins;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Replication.Logins;

/// <summary>Explores the logins of an honest and a hostile client.</summary>
public class LoginWorldTests(Xunit.Abstractions.ITestOutputHelper output)
{
    public static TheoryData<string> Bugs => [.. Enumerable.Range(1, 9).Select(number => $"H{number}")];

    [Theory, Trait("Tier", "Full"), InlineData("login-plain"), InlineData("login-scram"), InlineData("login-bearer")]
    [Trait("Rule", "SEC-SASL-INV-1"), Trait("Rule", "SEC-SASL-INV-2"), Trait("Rule", "SEC-SASL-INV-3")]
    [Trait("Rule", "SEC-SASL-INV-4"), Trait("Rule", "SEC-SASL-INV-5"), Trait("Rule", "SEC-SASL-LIVE-1")]
    public void No_order_of_frames_breaks_a_property(string world)
    {
        var result = Checking.ExploredWorldTests.FixpointOf(world);

        Assert.True(result.Fixpoint);
        Assert.All(LoginWorld.Goals, goal => Assert.True(result.Reached[goal] > 0, goal));
        output.WriteLine($"{result.States} states");
    }

    [Theory, MemberData(nameof(Bugs))]
    public void A_known_bug_breaks_its_property_and_its_story_shows_the_wrong_step(string id)
    {
        var bug = ZooBugs.Find(id)!;
        var found = bug.Search(1, Effort.Default with { Workers = 1 }).Found;
        Assert.Equal(bug.Invariants[0], found?.Broken.Invariant);

        var mechanism = bug.World switch
        {
            "login-plain" => "PLAIN",
            "login-scram" => "SCRAM-SHA-256",
            _ => "OAUTHBEARER",
        };
        var world = new LoginWorld(new(mechanism) { CheckedIds = bug.Invariants }, bug.AddTo(Rules.Correct));
        List<RunEvent> story = [];
        foreach (var move in found!.Moves)
        {
            (var before, world) = (world, world.Play(move)!);
            story.AddRange(world.Tell(before, move, story.Count));
        }

        Assert.NotNull(world.Explain());
        Assert.Contains(story, row => row.Kind == RunEventKind.Difference);
        output.WriteLine($"{string.Join(" | ", story.Select(row => row.Text))}\n{found.Broken}");
    }
}
