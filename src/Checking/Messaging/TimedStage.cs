using System.Globalization;

namespace Reference.Checking.Messaging;

/// <summary>Runs a simulation with time like any other, but describes a run only once it has ended, because a later
/// event can decide when an earlier one must have happened.</summary>
internal sealed class TimedStage<TState, TMessage>(Stage<TimedNetwork<TState, TMessage>> stage) : Stage
    where TState : notnull where TMessage : notnull
{
    /// <summary>One step of a run. <c>Subject</c> is the pending event that happened or was lost.</summary>
    private sealed record Taken(
        Move Move, Pending? Subject, TimedNetwork<TState, TMessage> Before, TimedNetwork<TState, TMessage> After)
    {
        public Pending? Happened => Move.Kind == (int)TimedMove.Lose ? null : Subject;
    }

    public override IReadOnlyList<string> Kinds => stage.Kinds;

    public override SimulationResult Simulate(ulong seed, long runs, TimeSpan? budget, int stepsPerRun) =>
        stage.Simulate(seed, runs, budget, stepsPerRun);

    public override Finding Shrink(Finding finding) => stage.Shrink(finding);

    public override (Broken? Broken, ImmutableArray<Move> Done) Replay(IEnumerable<Move> moves) => stage.Replay(moves);

    public override T Accept<T>(IStageVisitor<T> visitor) => stage.Accept(visitor);

    public override Narration Narrate(IEnumerable<Move> moves)
    {
        var start = stage.Start();
        List<Taken> steps = [];
        var (end, _) = SimulatedRuns.Replay(() => new Guarded<TimedNetwork<TState, TMessage>>(start), moves,
            (move, after) =>
            {
                var before = steps.Count == 0 ? start : steps[^1].After;
                steps.Add(new(move, before.Pending.ElementAtOrDefault(before.IndexOf(move)), before, after.World));
            });
        var schedule = new Schedule(
            [(null, start.Pending), .. steps.Select(step => (step.Happened, step.After.Pending))], start.ClockDrift);

        List<RunEvent> events = [.. TimersSet(start.Pending, 0)];
        for (var number = 1; number <= steps.Count; number++)
        {
            var step = steps[number - 1];
            events.Add(Describe(step, number, schedule));
            events.AddRange(TimersCancelled(step, number));
            events.AddRange(TimersSet(step.After.Pending.Except(step.Before.Pending), number));
        }
        return new([.. events], end.Broken, end.Broken != end.World.Broken ? [end.Broken!.Facts]
            : [.. end.World.Facts, .. Timers(end.World.Pending).Select(timer => Running(timer, schedule))]);
    }

    private static RunEvent Describe(Taken step, int number, Schedule schedule)
    {
        var (node, subject, at) = (step.Move.Owner + 1, step.Subject!, $"at {Seconds(schedule.TimeOf(number))}");
        return (TimedMove)step.Move.Kind switch
        {
            TimedMove.Crash => Fault($"{at}: crashes, and is left with {step.After.Nodes[node - 1]}"),
            TimedMove.Restart => Note(number, node, $"{at}: restarts"),
            TimedMove.Timer => Note(number, node, $"{at}: timer {subject.Message} fires{Drift(subject, schedule)}"),
            TimedMove.Lose => Fault($"{at}: {subject.Message} from node {subject.From} is lost"),
            _ when step.Before.IsDown(node) =>
                Fault($"{at}: is down, and misses {subject.Message} from node {subject.From}"),
            _ when subject.From == node => Note(number, node, $"{at}: to itself: {subject.Message}"),
            _ => new(number, RunEventKind.Message, node, subject.From, $"{at}: {subject.Message}", []),
        };

        RunEvent Fault(string text) => new(number, RunEventKind.Fault, node, 0, text, []);
    }

    private static string Drift(Pending timer, Schedule schedule) =>
        (schedule.TimeOf(timer) - schedule.StartOf(timer) - timer.Duration.Ticks) switch
        {
            0 => "",
            < 0 and var early => $", {Seconds(-early)} early (clock drift)",
            var late => $", {Seconds(late)} late (clock drift)",
        };

    private static IEnumerable<RunEvent> TimersSet(IEnumerable<Pending> caused, int number) => Timers(caused)
        .Select(timer => Note(number, timer.Node, $"sets timer {timer.Message} to {Seconds(timer.Duration.Ticks)}"));

    private static IEnumerable<RunEvent> TimersCancelled(Taken step, int number) => Timers(step.Before.Pending)
        .Where(timer => timer != step.Subject && !step.After.IsDown(timer.Node))
        .ExceptBy(Timers(step.After.Pending).Select(timer => timer.Number), timer => timer.Number)
        .Select(timer => Note(number, timer.Node, $"cancels timer {timer.Message}"));

    private static string Running(Pending timer, Schedule schedule) =>
        $"node {timer.Node}'s timer {timer.Message} runs until {Seconds(schedule.TimeOf(timer))}"
        + Drift(timer, schedule);

    private static IEnumerable<Pending> Timers(IEnumerable<Pending> all) => all.Where(p => p.Kind == TimedMove.Timer);

    private static RunEvent Note(int number, int node, string text) =>
        new(number, RunEventKind.Note, node, 0, text, []);

    private static string Seconds(long ticks) =>
        string.Create(CultureInfo.InvariantCulture, $"{(decimal)ticks / TimeSpan.TicksPerSecond:0.#######} s");
}
