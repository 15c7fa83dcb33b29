using Microsoft.AspNetCore.Components;
using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Page.Interop;
using Reference.Worlds.Running;

namespace Reference.Page.Playing;

/// <summary>The main view of the web page. It draws a simulated run, and lets the user step through the run with keys
/// and taps.</summary>
public sealed partial class PlayView : IDisposable
{
    private const int FewChoices = 3, FewAnswers = 4, MostIgnored = 4, StepMs = 1100, StoryStepMs = 5000;
    private const string PlayIcon = "M6 3l11 7-11 7z", PauseIcon = "M5 3h4v14H5zM11 3h4v14h-4z";

    private IReadOnlyList<string> _off = [];
    private Odds _odds = Odds.Unknown;
    private PlayedRun? _estimated;
    private Thing? _chosen;
    private Timer? _timer;
    private bool _showsAll, _showsHelp;

    [Parameter, EditorRequired] public Player Player { get; set; } = null!;

    /// <summary>Receives the cluster that is to run on, when the reader ends a pause.</summary>
    [Parameter] public EventCallback<Recording> OnResume { get; set; }

    private bool IsPaused => Player.Paused is not null;

    private string Sentence =>
        At == 0 && Player.Paused is { Past: not "" } ? "The past reaches back to here." : Now.Sentence;

    private int CutAfter => Player.Story?.CutAfter ?? 0;

    private Picture Picture => CutAfter == 0 ? Now.Picture : Now.Picture with
    {
        Nodes = [.. Now.Picture.Nodes.Select((node, i) => node with { Side = i < CutAfter ? 0 : 1 })],
        Caption = $"The zigzag is the cut in the network. {Now.Picture.Caption}",
    };

    private PlayedRun Run => Player.Run;

    private int At => Player.At;

    private Moment Now => Player.Now;

    /// <summary>The state that follows the selected step of the run. Null if the run ends here, or if a tutorial is
    /// waiting for the user to answer a question.</summary>
    private Moment? Next => At < Run.Last.Number && !Player.IsAsked ? Run.Path[At + 1] : null;

    private Moment? Finding => Run.FindingAt(At);

    /// <summary>The tutorial's explanation of the current step, or null. On phones, this text also appears beside the
    /// playback buttons.</summary>
    private string? StorySentence => At > 0 && Player.Story is { } story && story.Moves.ElementAt(At - 1) == Now.Move
        ? story.TextAt(At) : null;

    public void Dispose() => Pause();

    protected override void OnInitialized()
    {
        _off = Player.Scenario.RulesOff;
        if (Player.IsStartRun) (_odds, _estimated) = (Odds.Parse(DataFiles.Odds), Run);
    }

    protected override void OnAfterRender(bool firstRender)
    {
        if (firstRender) Browser.OnKey(OnKey);
        Browser.MarkStep(At);
        if (_estimated == Run || IsPaused) return;
        _estimated = Run;
        Browser.Work("odds", Player.RunAddress, (kind, text) =>
        {
            _odds = kind is "progress" ? Odds.Parse(text) : Odds.Unknown;
            StateHasChanged();
        });
    }

    private bool OnKey(string key, string focused)
    {
        switch (key)
        {
            case "ArrowLeft": Back(); break;
            case "ArrowRight": Forward(); break;
            case "Home": Go(0); break;
            case "End": Go(Run.Last.Number); break;
            case " ": PlayOrPause(); break;
            case "?": ToggleHelp(); break;
            case "Escape": (_chosen, _showsHelp) = (null, false); break;
            case [>= '1' and <= '9' and var digit]: ChooseNumber(digit - '1'); break;
            case [var letter] when char.IsAsciiLetter(letter):
                Act(key.ToUpperInvariant(), Thing.Parse(focused) ?? _chosen);
                break;
            default: return false;
        }
        StateHasChanged();
        return true;
    }

    /// <summary>Returns the menu from which the user picks the next event of the simulated run. If the user has been at
    /// this point of the run before, the events already tried are at the top. While a tutorial asks a question, the
    /// menu is alphabetical, so that its order doesn't reveal the answer.</summary>
    private List<(Move Move, Choice Choice)> Choices()
    {
        if (Player.IsAsked)
        {
            var answer = Player.Story!.Moves.ElementAt(At);
            return [.. Now.Choices.OrderBy(c => c.Move != answer).Take(_showsAll ? int.MaxValue : FewAnswers)
                .OrderBy(c => c.Choice.Text, StringComparer.Ordinal)];
        }
        List<(Move Move, Choice Choice)> choices = Next is null ? [] : [(Next.Move, Next.Cause!)];
        foreach (var branch in Now.Branches)
            if (branch != Next) choices.Add((branch.Move, branch.Cause!));
        foreach (var offered in Now.Choices)
            if ((_showsAll || choices.Count < FewChoices) && !choices.Exists(c => c.Move == offered.Move))
                choices.Add(offered);
        return choices;
    }

    /// <summary>Returns the hint to show beside one item in the menu of possible next events, or null for no hint. A
    /// hint either warns "this leads to an invariant violation" or says "you have tried this before".</summary>
    private string? Outlook(Move move)
    {
        if (Player.IsAsked) return null;
        if (move != Next?.Move) return Now.Branches.Any(b => b.Move == move) ? "You played this branch before." : null;
        return Run.Findings.FirstOrDefault(finding => finding.Number > At) is { } coming
            ? $"Step {coming.Number}: {coming.Verdict?.Headline}" : null;
    }

    private void Back() => Go(At - 1);

    private void Forward() => Go(At + 1);

    private void Go(int step)
    {
        Pause();
        MoveTo(step);
    }

    private void MoveTo(int step)
    {
        (Player.At, _chosen) = (step, null);
        Browser.Remember(Player.Link, canUndo: false);
    }

    private void ChooseNumber(int index)
    {
        if (Player.Story is not null && !Player.IsAsked) return;
        if (Choices() is var choices && index < choices.Count) Choose(choices[index].Move);
        else _showsAll = true;
    }

    private void Choose(Move move)
    {
        Player.Choose(move);
        NoteChange();
    }

    private void Select(Thing? thing)
    {
        Pause();
        _chosen = thing == _chosen ? null : thing;
    }

    /// <summary>Applies a keyboard shortcut to a node or a message in the diagram. If the key has no action there, the
    /// page lists the available actions instead.</summary>
    private void Act(string key, Thing? thing)
    {
        if (key is Thing.DelayKey && thing?.MessageIn(Now.Picture) is { } message)
        {
            Player.Delay(message);
            NoteChange();
        }
        else if (thing?.Actions(Now).Where(action => action.Key == key).ToList() is [var action]) Choose(action.Move);
        else _chosen = thing;
    }

    private void Switch(string rule)
    {
        var elsewhere = Player.Switch(rule);
        NoteChange();
        if (elsewhere is not null) Browser.Open(elsewhere);
    }

    private void NoteChange()
    {
        Pause();
        (_chosen, _off) = (null, Player.Scenario.RulesOff);
        if (_estimated != Run) _odds = Odds.Unknown;
        Browser.Remember(Player.Link, canUndo: true);
    }

    private void ToggleHelp() => _showsHelp = !_showsHelp;

    private void PlayOrPause()
    {
        if (Player.Paused is { } paused)
        {
            _ = OnResume.InvokeAsync(paused.From(Now));
            return;
        }
        if (_timer is not null)
        {
            Pause();
            return;
        }
        MoveTo(At == Run.Last.Number ? 0 : At + 1);
        var period = Player.Story is null ? StepMs : StoryStepMs;
        _timer = new(_ => InvokeAsync(Tick), null, period, period);
    }

    private void Tick()
    {
        if (_timer is null) return;
        MoveTo(At + 1);
        if (At == Run.Last.Number || Player.IsAsked) Pause();
        StateHasChanged();
    }

    private void Pause()
    {
        _timer?.Dispose();
        _timer = null;
    }
}
