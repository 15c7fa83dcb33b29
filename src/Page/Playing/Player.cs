using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Page.Searching;
using Reference.Worlds.Playground;
using Reference.Worlds.Stories;

namespace Reference.Page.Playing;

/// <summary>Knows which run the reader plays, and which step the reader looks at.</summary>
public sealed class Player
{
    /// <summary>The first state of each simulation so far. Through these states, old branches stay alive.</summary>
    private readonly Dictionary<Scenario, Moment> _starts = [];

    /// <summary>The events of the run before the reader switched rules. Other rules can make some of these events
    /// impossible, but the events return when the reader switches back.</summary>
    private ImmutableArray<Move> _intended = [];

    public Scenario Scenario { get; private set; } = Scenario.OfBug(Lessons.Start.Bug);

    public PlayedRun Run { get; private set; } = null!;

    /// <summary>The address of the whole run, without a step.</summary>
    public string RunAddress { get; private set; } = "";

    /// <summary>The number of the step that the reader looks at.</summary>
    public int At { get; set => field = Math.Clamp(value, 0, Run.Last.Number); }

    /// <summary>The rules that are switched off, and those that the reader has switched on again.</summary>
    public IReadOnlyList<string> ShownRules { get; private set; } = [];

    /// <summary>The story that the reader follows, or null.</summary>
    public Lesson? Story { get; private set; }

    /// <summary>A remark for the reader, for example about where this run comes from.</summary>
    public string? Note { get; private set; }

    /// <summary>Whether this is the run of the start page.</summary>
    public bool IsStartRun { get; private set; }

    public Moment Now => Run.Path[At];

    /// <summary>Whether the reader is at the step in which the story asks its question.</summary>
    public bool IsAsked => At == Story?.Steps.Length - 1;

    public string Link => Story is null || (At == Story.Steps.Length && Now.Move != Story.Moves.Last())
        ? $"{RunAddress}&step={At}" : $"#story?name={Story.Name}&step={At}";

    /// <summary>Opens the run that an address names. An address without parameters opens the start page.</summary>
    /// <exception cref="InvalidDataException">The address is wrong.</exception>
    public void OpenRun(string text)
    {
        var start = new Address(Scenario.OfBug(Lessons.Start.Bug).World, Lessons.Start.Bug,
            MoveText.Write(Lessons.Start.Moves));
        var namesRun = text.Contains('?', StringComparison.Ordinal);
        var address = namesRun ? Address.Parse(text) : start;
        var (last, differsAt) = address.Replay(Enter(new(address.World, address.Off)));
        Show(new(last));
        IsStartRun = address with { Step = null, Check = "" } == start;
        At = differsAt ?? (namesRun ? address.Step ?? last.Number : Run.Climax);
        Note = differsAt is null ? Address.Parameters(text).GetValueOrDefault("note")
            : $"This run differs from the shared run at step {differsAt}. The code has changed, or the address has.";
    }

    /// <exception cref="InvalidDataException">The story doesn't exist.</exception>
    public void OpenStory(string text)
    {
        var values = Address.Parameters(text);
        var story = Lessons.All.FirstOrDefault(lesson => lesson.Name == values.GetValueOrDefault("name"))
            ?? throw new InvalidDataException("there is no story with this name");
        var step = int.TryParse(values.GetValueOrDefault("step"), out var number) ? number : 0;
        var moves = step < story.Steps.Length ? story.Moves.SkipLast(1) : story.Moves;
        Show(new(Enter(Scenario.OfBug(story.Bug)).After(moves)));
        (Story, At) = (story, step);
    }

    /// <summary>Lets an event happen next. In a story, this answers the question, or else leaves the story.</summary>
    public void Choose(Move move)
    {
        if (IsAsked) Show(new(Now.After(move)!), Story);
        else if (Run.Choose(At, move) is var branch && branch != Run) Show(branch);
        At++;
    }

    public void Delay(MessageInFlight message)
    {
        if (Run.Delay(At, message.From, message.To) is not { } delayed)
        {
            Note = "Only a fault can happen before this message arrives.";
            return;
        }
        Show(delayed);
        At++;
        Note = $"{message.Text} now waits, and the other steps of the run come first.";
    }

    /// <summary>Switches a rule on or off, and repeats the run. If the run does no harm without the rule, returns the
    /// address of a run that does, or of a search for one. Otherwise returns null.</summary>
    public string? Switch(string rule)
    {
        var (intended, shown) = (_intended, ShownRules);
        try
        {
            // A rule can have several wrong versions. The reader expects the one that was in this run before.
            var next = Scenario.Switch(rule);
            next = _starts.Keys.LastOrDefault(s => s.World == next.World && s.RulesOff.SequenceEqual(next.RulesOff))
                ?? next;
            Show(new(Enter(next).After(intended)));
        }
        catch (InvalidDataException e)
        {
            Note = $"{Words.Capital(e.Message)}.";
            return null;
        }
        (_intended, ShownRules, At) = (intended, [.. shown.Union(ShownRules)], Run.Climax);
        if (intended.Length - Run.Last.Number is > 0 and var skipped)
            Note = $"The same events happened again, except for {skipped} that the changed rule prevents.";
        return Run.Findings.Count == 0 && Scenario.RulesOff.Contains(rule) ? HarmWithout(rule) : null;
    }

    private string HarmWithout(string rule) => Scenario.RulesOff.Count == 1 && SavedRuns.OfRule(rule) is { } saved
        ? $"{saved}&note={Uri.EscapeDataString($"Your run did no harm without {rule}, but this run does.")}"
        : $"{new Query(Scenario, [Query.Broken], StartsNow: true)}";

    private Moment Enter(Scenario scenario)
    {
        if (!_starts.TryGetValue(scenario, out var first)) _starts[scenario] = first = Moment.First(scenario.Stage());
        if (scenario != Scenario || ShownRules.Count == 0) ShownRules = [.. scenario.RulesOff.Distinct()];
        Scenario = scenario;
        return first;
    }

    private void Show(PlayedRun run, Lesson? story = null)
    {
        (Run, Story, Note, IsStartRun, _intended) = (run, story, null, false, [.. run.MovesAfter(0)]);
        RunAddress = $"{Address.Of(Scenario.World, Scenario.Off, run.Last)}";
    }
}
