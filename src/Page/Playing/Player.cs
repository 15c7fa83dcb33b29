using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Page.Searching;
using Reference.Worlds.Playground;
using Reference.Worlds.Running;
using Reference.Worlds.Stories;

namespace Reference.Page.Playing;

/// <summary>Holds the simulated run that the web page shows, and the user's current step in this run.</summary>
public sealed partial class Player
{
    /// <summary>Remembers the user's runs in each simulation that the user has opened. The runs of one simulation form
    /// a tree of states, and this dictionary holds the root of each tree.</summary>
    private readonly OrderedDictionary<Scenario, Moment> _starts = [];

    /// <summary>The events to replay when the user switches a protocol rule on or off. They are the events of the
    /// user's current run. A switch can make an event impossible. The replay skips that event, but this list keeps it
    /// for later replays.</summary>
    private ImmutableArray<Move> _intended = [];

    public Scenario Scenario { get; private set; } = new("");

    public PlayedRun Run { get; private set; } = null!;

    /// <summary>A URL that reopens the simulated run that the user is viewing. The URL doesn't say which step is
    /// selected.</summary>
    public string RunAddress { get; private set; } = "";

    /// <summary>The index of the step that the user has selected in the simulated run.</summary>
    public int At { get; set => field = Math.Clamp(value, 0, Run.Last.Number); }

    /// <summary>The ids of the protocol rules that the user interface lists first. A rule is included once it has been
    /// switched off in the current simulation. It stays included if the user switches it on again.</summary>
    public IReadOnlyList<string> ShownRules { get; private set; } = [];

    /// <summary>The tutorial that is open, or null.</summary>
    public Lesson? Story { get; private set; }

    /// <summary>A remark for the user, for example about where this run comes from.</summary>
    public string? Note { get; private set; }

    /// <summary>The conditions of the search that has found the run, or none.</summary>
    public IReadOnlyList<Condition> Found { get; private set; } = [];

    /// <summary>The failure whose curve the build has computed.</summary>
    public static Address Example => new(Scenario.OfBug(Lessons.OnHomePage.Bug).World, Lessons.OnHomePage.Bug,
        MoveText.Write(Lessons.OnHomePage.Moves));

    /// <summary>Whether the current run is the <see cref="Example"/>.</summary>
    public bool IsStartRun { get; private set; }

    public Moment Now => Run.Path[At];

    /// <summary>Whether the user has reached the step at which the current tutorial asks a question.</summary>
    public bool IsAsked => At == Story?.AnswerStep - 1;

    /// <summary>Whether the reader has answered the story's question with another event than the story's own.</summary>
    public bool IsAstray => At == Story?.AnswerStep && Now.Move != Story.Moves.ElementAt(At - 1);

    public string Link => Story is not null && !IsAstray ? $"#story?name={Story.Name}&step={At}"
        : $"{RunAddress}&step={At}" + (Found is [] ? "" : $"&where={string.Join(',', Found.Select(c => c.Id))}");

    /// <summary>Opens the simulated run that a URL describes. A URL without parameters opens the default
    /// example.</summary>
    /// <exception cref="InvalidDataException">The URL doesn't describe a valid run.</exception>
    public void OpenRun(string text)
    {
        var start = Example;
        var namesRun = text.Contains('?', StringComparison.Ordinal);
        var address = namesRun ? Address.Parse(text) : start;
        var (last, differsAt) = address.Replay(Enter(new(address.World, address.Off)));
        Show(new(last));
        IsStartRun = address with { Step = null, Checksums = "" } == start;
        At = differsAt ?? (namesRun ? address.Step ?? last.Number : Run.DecisiveStep);
        var values = Address.Parameters(text);
        Note = differsAt is { } step ? DiffersNote(step) : values.GetValueOrDefault("note");
        if (differsAt is null && values.GetValueOrDefault("where")?.Split(',') is { } ids)
            Found = [.. Scenario.Conditions.Where(c => c.Id != Query.Broken && ids.Contains(c.Id))];
    }

    /// <exception cref="InvalidDataException">The URL names no existing tutorial.</exception>
    public void OpenStory(string text)
    {
        var values = Address.Parameters(text);
        var story = Lessons.All.FirstOrDefault(lesson => lesson.Name == values.GetValueOrDefault("name"))
            ?? throw new InvalidDataException("there is no story with this name");
        var step = int.TryParse(values.GetValueOrDefault("step"), out var number) ? number : 0;
        var moves = step < story.AnswerStep ? story.Moves.Take(story.AnswerStep - 1) : story.Moves;
        Show(new(Enter(Scenario.OfBug(story.Bug)).After(moves)));
        (Story, At) = (story, step);
    }

    /// <summary>Advances the simulation by the event that the user has picked. If the user is following a tutorial and
    /// departs from its script, the tutorial closes. Answering a question in the tutorial never closes it.</summary>
    public void Choose(Move move)
    {
        if (IsAsked && Now.After(move) is { } chosen)
            Show(new(Story!.IsAnsweredBy(chosen) ? chosen.After(Story.Moves.Skip(At + 1)) : chosen), Story);
        else if (Run.Choose(At, move) is var branch && branch != Run) Show(branch);
        At++;
    }

    public void Delay(MessageInFlight message)
    {
        if (Paused is not null)
        {
            Choose(Deed.Delay.At(message.To) with { Other = message.From - 1 });
            return;
        }
        if (Run.Delay(At, message.From, message.To) is not { } delayed)
        {
            Note = "Only a fault can happen before this message arrives.";
            return;
        }
        Show(delayed);
        At++;
        Note = $"{message.Text} now waits, and the other steps of the run come first.";
    }

    /// <summary>Switches a protocol rule on or off, and replays the user's simulated run. Normally returns null. But if
    /// the rule is now off and the replay still violates no invariant, the method returns a URL. That URL opens an
    /// example of a failure, or starts a search for one.</summary>
    public string? Switch(string rule)
    {
        var (intended, shown) = (_intended, ShownRules);
        try
        {
            // Several bugs can disable the same rule. Prefer a bug that the user has already seen in this simulation.
            var next = Scenario.Toggle(rule);
            next = _starts.Keys.LastOrDefault(s => s.World == next.World && s.RulesOff.SequenceEqual(next.RulesOff))
                ?? next;
            Show(new(Enter(next).After(intended)));
        }
        catch (InvalidDataException e)
        {
            Note = $"{Words.Capital(e.Message)}.";
            return null;
        }
        (_intended, ShownRules, At) = (intended, [.. shown.Union(ShownRules)], Run.DecisiveStep);
        if (intended.Length - Run.Last.Number is > 0 and var skipped)
            Note = $"The same events happened again, except for {skipped} that the changed rule prevents.";
        return Run.Findings.Count == 0 && Scenario.RulesOff.Contains(rule) ? HarmWithout(rule) : null;
    }

    private static string DiffersNote(int step) =>
        $"This run differs from the shared run at step {step}. The code has changed, or the address has.";

    private string HarmWithout(string rule) => Scenario.RulesOff.Count == 1 && SavedRuns.OfRule(rule) is { } saved
        ? $"{saved}&note={Uri.EscapeDataString($"Your run did no harm without {rule}, but this run does.")}"
        : $"{new Query(Scenario, [Query.Broken], StartsNow: true)}";

    private Moment Enter(Scenario scenario)
    {
        if (!_starts.Remove(scenario, out var first)) first = Moment.First(scenario.Stage());
        _starts.Add(scenario, first); // The most recently used simulation comes last.
        if (scenario != Scenario || ShownRules.Count == 0) ShownRules = [.. scenario.RulesOff.Distinct()];
        (Scenario, Paused) = (scenario, null);
        return first;
    }

    private void Show(PlayedRun run, Lesson? story = null)
    {
        (Run, Story, Note, IsStartRun, _intended) = (run, story, null, false, [.. run.Moves]);
        (RunAddress, Found) = (AddressOf(run.Last, Scenario, Paused), []);
    }
}
