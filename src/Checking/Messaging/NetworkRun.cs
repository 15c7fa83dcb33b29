using System.Globalization;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>A run of a protocol, with its verdict and its words. Both need the whole run, because it may end in a
/// cycle, and a later event can decide when an earlier one must have happened. Step 0 is the start.</summary>
internal sealed class NetworkRun
{
    /// <summary>For each step, the pending event that happened or was lost.</summary>
    private readonly List<Pending?> _subjects = [null];

    /// <summary>The step whose node gets the blame, if there is one.</summary>
    private readonly (int Step, string Text) _mark;

    /// <summary>Skips the moves that are impossible, and ends at the first that breaks an invariant.</summary>
    public NetworkRun(NetworkState start, IEnumerable<Move> moves)
    {
        States = [start];
        foreach (var move in moves.TakeWhile(_ => End.Broken is null))
        {
            if (End.Try(move) is not { } next) continue;
            _subjects.Add(End.SubjectOf(move));
            States.Add(next);
            Moves = Moves.Add(move);
        }
        Broken = End.Exception is { } thrown
            ? new(Thrown.InvariantId, "every step returns a result", $"{Sentence(End, Moves[^1])}, and throws "
                + $"{thrown.GetType().Name}: {thrown.Message.ReplaceLineEndings(" ")}")
            : End.Broken;
        if (End is { Broken: not null, Exception: null }) _mark = (Moves.Length, $"breaks {End.Broken.Invariant}");
        for (var at = 0; at < start.Handlers.Progress.Count && Broken is null; at++)
        {
            if (new Waiting(start, at).CycleOf(States, Moves) is not { } length) continue;
            CycleLength = length;
            var (kind, property) = start.Handlers.Progress[at];
            Broken = property with { Facts = Fairness.FairCycles.Describe(length) };
            _mark = (States.FindLastIndex(state => !state.Awaits(at)) + 1, kind == ProgressKind.LeadsTo
                ? $"begins a wait for {property.Invariant} that never ends"
                : $"makes {property.Invariant} false");
        }
    }

    public List<NetworkState> States { get; }

    public ImmutableArray<Move> Moves { get; } = [];

    public Broken? Broken { get; }

    /// <summary>How many of the last steps can repeat for ever, if that is what breaks a property.</summary>
    public int CycleLength { get; }

    public NetworkState End => States[^1];

    public ImmutableArray<string> Facts => Broken is null ? []
        : End.Exception is { } thrown
            ? [$"{Sentence(End, Moves[^1])} in the state {End.Nodes[Moves[^1].Owner]}", UserCode.Describe(thrown)]
        : End.Broken is null ? [Broken.Facts, .. End.Facts]
        : [.. End.Facts, .. Timers(End.Pending).Select(Running)];

    private Schedule Schedule => field ??= new(
        [.. States.Select((state, step) => (step == 0 || IsLoss(step) ? null : _subjects[step],
            (IReadOnlyList<Pending>)state.Pending))], End.ClockDrift);

    /// <summary>Says what a move would be in a state.</summary>
    public static string Sentence(NetworkState state, Move move)
    {
        var (node, subject) = (state.Handlers.NameOf(move.Owner + 1), state.SubjectOf(move));
        var sender = move.Other == move.Owner ? "itself" : state.Handlers.NameOf(move.Other + 1);
        var message = $"{subject?.Message} from {sender}";
        return (NetworkMove)move.Kind switch
        {
            NetworkMove.Crash => $"{node} crashes",
            NetworkMove.Restart => $"{node} restarts",
            NetworkMove.Timer => $"{node}'s timer {subject!.Message} fires",
            NetworkMove.Lose => $"{node} never gets {message}",
            _ when state.IsDown(move.Owner + 1) => $"{node} is down, and misses {message}",
            NetworkMove.Repeat => $"{node} receives a copy of {message}",
            _ => $"{node} receives {message}",
        };
    }

    /// <summary>Returns a step's rows in a diagram: its event, what that does, and a mark if it breaks a property.
    /// </summary>
    public IEnumerable<RunEvent> RowsOf(int step)
    {
        if (step == 0) return ResultsOf(step);
        var (kind, node) = ((NetworkMove)Moves[step - 1].Kind, Moves[step - 1].Owner + 1);
        List<RunEvent> rows = [Describe(step)];
        if (kind != NetworkMove.Crash && PartsOf(step, node).Where(part => part.IsChanged).ToList() is [_, ..] changes)
            rows.Add(Note(step, node, string.Join("; ", changes)));
        rows.AddRange(ResultsOf(step));
        if (step == _mark.Step) rows.Add(new(step, RunEventKind.Difference, node, 0, _mark.Text, []));
        return rows;
    }

    public IEnumerable<StatePart> PartsOf(int step, int node) =>
        StatePart.Of(States[Math.Max(0, step - 1)].Nodes[node - 1], States[step].Nodes[node - 1]);

    /// <summary>What a step does, besides changing a state and sending messages.</summary>
    public IEnumerable<RunEvent> ResultsOf(int step)
    {
        var after = States[step];
        if (after.Exception is { } thrown)
            yield return Fault(step, Moves[^1].Owner + 1, $"throws {thrown.GetType().Name}");
        foreach (var (node, (kind, _, message, _), _) in after.Operations)
            yield return Note(step, node, $"{(kind == EffectKind.BeginOperation ? "begins" : "ends with")} {message}");
        var stopped = Timers(PendingBefore(step)).Where(timer => timer != _subjects[step] && !after.IsDown(timer.Node))
            .ExceptBy(Timers(after.Pending).Select(timer => timer.Number), timer => timer.Number);
        foreach (var timer in stopped) yield return Note(step, timer.Node, $"cancels timer {timer.Message}");
        foreach (var timer in Timers(CausedBy(step)))
            yield return Note(step, timer.Node, $"sets timer {timer.Message} to {Seconds(timer.Duration.Ticks)}");
    }

    public string NameOf(int node) => End.Handlers.NameOf(node);

    public IEnumerable<Pending> CausedBy(int step) => States[step].Pending.Except(PendingBefore(step));

    private List<Pending> PendingBefore(int step) => step == 0 ? [] : States[step - 1].Pending;

    private bool IsLoss(int step) => Moves[step - 1].Kind == (int)NetworkMove.Lose;

    private bool IsRepetition(int step) => _subjects[step]!.IsCopy || _subjects.IndexOf(_subjects[step]) < step;

    private RunEvent Describe(int step)
    {
        var (node, subject) = (Moves[step - 1].Owner + 1, _subjects[step]!);
        var at = End.HasTime ? $"at {Seconds(Schedule.TimeOf(step))}: " : "";
        return (NetworkMove)Moves[step - 1].Kind switch
        {
            NetworkMove.Crash => Fault(step, node, $"{at}crashes, and is left with {States[step].Nodes[node - 1]}"),
            NetworkMove.Restart => Note(step, node, $"{at}restarts"),
            NetworkMove.Timer => Note(step, node, $"{at}timer {subject.Message} fires{Drift(subject)}"),
            NetworkMove.Lose => Fault(step, node, $"{at}{subject.Message} from {NameOf(subject.From)} is lost"),
            _ when States[step - 1].IsDown(node) =>
                Fault(step, node, $"{at}is down, and misses {subject.Message} from {NameOf(subject.From)}"),
            _ when subject.From == node => Note(step, node, $"{at}to itself: {subject.Message}"),
            _ => new(step, RunEventKind.Message, node, subject.From,
                $"{at}{subject.Message}{(IsRepetition(step) ? ", repeated" : "")}", []),
        };
    }

    private string Drift(Pending timer) =>
        (Schedule.TimeOf(timer) - Schedule.StartOf(timer) - timer.Duration.Ticks) switch
        {
            0 => "",
            < 0 and var early => $", {Seconds(-early)} early (clock drift)",
            var late => $", {Seconds(late)} late (clock drift)",
        };

    private string Running(Pending timer) =>
        $"{NameOf(timer.Node)}'s timer {timer.Message} runs until {Seconds(Schedule.TimeOf(timer))}{Drift(timer)}";

    private static IEnumerable<Pending> Timers(IEnumerable<Pending> all) => all.Where(p => p.Kind == NetworkMove.Timer);

    private static RunEvent Note(int step, int node, string text) => new(step, RunEventKind.Note, node, 0, text, []);

    private static RunEvent Fault(int step, int node, string text) => new(step, RunEventKind.Fault, node, 0, text, []);

    private static string Seconds(long ticks) =>
        string.Create(CultureInfo.InvariantCulture, $"{(decimal)ticks / TimeSpan.TicksPerSecond:0.#######} s");
}
