using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;
using Reference.Worlds.Stories;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Playground;

/// <summary>Tests that the web page can draw every simulation, and that a user can step through it.</summary>
public class PlayingTests
{
    public static TheoryData<string> Worlds => [.. Scenario.Worlds.Select(world => world.Name)];

    public static TheoryData<string> Bugs => [.. ZooBugs.All.Select(bug => bug.Id)];

    public static TheoryData<string> Stories => [.. Lessons.All.Select(story => story.Name)];

    private static PlayedRun StartRun => new(First(Lessons.OnHomePage.Bug).After(Lessons.OnHomePage.Moves));

    [Theory, MemberData(nameof(Worlds))]
    [Trait("Tier", "Nightly")]
    public void No_choices_of_a_reader_break_the_correct_rules(string world)
    {
        var (first, draws) = (Moment.First(new Scenario(world).Stage()), new Draws(1));
        for (var run = 0; run < 4; run++)
            for (var at = first; at.Number < 40 && at.Choices.Count > 0;)
            {
                Assert.Null(at.After(new Move(draws.Below(20), 99, 99, 99)));
                var harmless = Math.Max(1, at.Choices.Count(c => !c.Choice.IsFault));
                at = at.After(at.Choices[draws.Below(draws.Below(5) == 0 ? at.Choices.Count : harmless)].Move)!;
                Assert.True(at is { Broken: null, IgnoresRule: false }, $"{Address.Of(world, "", at)}");
                AssertDrawable(at);
            }
    }

    [Theory, MemberData(nameof(Bugs)), Trait("Tier", "Full")]
    public void The_run_of_a_known_bug_shows_the_ignored_rule_and_ends_with_two_facts(string id)
    {
        var (last, differsAt) = SavedRuns.OfBug(id)!.Replay(First(id));

        Assert.Null(differsAt);
        Assert.All(last.Path()[1..], AssertDrawable);
        Assert.NotEmpty(new PlayedRun(last).DeviatingSteps);
        Assert.All([last.Verdict!.Headline, last.Verdict.First.Text, last.Verdict.Second.Text],
            sentence => Assert.Matches(@"^[^a-z][^{}]*[.”]$", sentence));
    }

    [Theory, MemberData(nameof(Stories))]
    public void A_story_has_a_right_and_a_wrong_answer_and_its_rule_prevents_the_harm(string name)
    {
        var story = Lessons.All.Single(lesson => lesson.Name == name);
        var asked = First(story.Bug).After(story.Moves.Take(story.AnswerStep - 1));
        var answers = asked.Choices.ToLookup(c => story.IsAnsweredBy(asked.After(c.Move)!), c => c.Move);

        Assert.Equal(story.AnswerStep - 1, asked.Number);
        Assert.Contains(story.Moves.ElementAt(asked.Number), answers[true]);
        Assert.NotNull(First(story.Bug).After(story.Moves).Verdict);
        Assert.NotEmpty(answers[false]);
        var correct = Scenario.OfBug(story.Bug).Toggle(story.Rule);
        Assert.Empty(new PlayedRun(Moment.First(correct.Stage()).After(story.Moves)).Findings);
    }

    [Fact]
    public void The_story_of_a_transaction_shows_its_records_only_after_their_markers()
    {
        var story = Lessons.TransactionCommits;
        var path = Moment.First(new Scenario(story.World!).Stage()).After(story.Moves).Path();

        Assert.Equal(story.Steps.Length + 1, path.Length);
        Assert.All(path[1..], AssertDrawable);
        Assert.Empty(path[^3].Picture.Nodes[^1].Memory);
        Assert.Equal(["read A1", "read A2"], path[^1].Picture.Nodes[^1].Memory.Select(block => block.Text));
    }

    [Fact]
    public void No_two_stories_ask_the_same_question_or_give_the_same_hint()
    {
        Assert.Distinct(Lessons.All.Select(story => story.Question.Split(". ")[^1]));
        Assert.Distinct(Lessons.All.Select(story => story.Hint));
    }

    [Fact]
    public void A_new_choice_keeps_the_old_branch()
    {
        var run = StartRun;
        var other = run.Choose(3, run.Path[3].Choices[^1].Move);

        Assert.Equal(4, other.Last.Number);
        Assert.Same(run.Last, other.Choose(3, run.Path[4].Move).Last);
    }

    [Fact]
    public void A_delayed_message_stays_in_flight_while_other_steps_happen()
    {
        var run = StartRun;
        var message = new MessageInFlight(1, 3, "NEWLEADER");
        Assert.DoesNotContain(message, run.Path[5].Picture.InFlight);
        Assert.Contains(message, run.Delay(4, 1, 3)!.Path[5].Picture.InFlight);
    }

    [Fact, Trait("Tier", "Full")]
    public void Random_runs_break_more_often_near_the_broken_step()
    {
        var run = StartRun;
        var odds = Odds.Parse($"{Odds.Estimate(run).ElementAt(99)}");

        Assert.Equal(100, odds.At(run.DecisiveStep));
        Assert.InRange(odds.At(run.DecisiveStep - 1)!.Value, odds.At(0)!.Value + 10, 99);
    }

    private static Moment First(string bug) => Moment.First(Scenario.OfBug(bug).Stage());

    internal static void AssertDrawable(Moment step)
    {
        var nodes = step.Before!.Picture.Nodes.Length;
        Assert.Equal(nodes, step.Picture.Nodes.Length);
        Assert.EndsWith(".", step.Sentence);
        Assert.NotEmpty(step.Dump());
        Assert.Distinct(step.Choices.Select(c => c.Choice.Text));
        Assert.All(RunRow.Of(step), row => Assert.InRange(Math.Max(row.Node, row.From), 1, nodes));
        Assert.All(step.Picture.InFlight.SelectMany(m => new[] { m.From, m.To }), n => Assert.InRange(n, 1, nodes));
        var names = RunRow.Of(step).Where(row => row.From > 0).Select(row => row.Text)
            .Concat(step.Picture.InFlight.Select(message => message.Text));
        Assert.All(names, name => Assert.True(MessageNames.Explain(name) is not null, $"MessageNames lacks '{name}'"));
    }
}
