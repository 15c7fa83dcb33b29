using System.CommandLine;
using Reference.Checking;
using Reference.Worlds.Breaking;

namespace Reference.Commands;

/// <summary>The command <c>replay</c> repeats a saved simulated run, and draws a diagram of it. For the trace of a real
/// process, the command checks that the same inputs give the same results again.</summary>
public static class ReplayCommand
{
    public static Command Make()
    {
        var files = new Argument<string[]>("file")
        {
            Description = "Saved runs that break an invariant, traces that processes wrote with --trace FILE, or "
                + "the folder of a cluster that wrote traces.",
            Arity = ArgumentArity.OneOrMore,
        };
        var step = new Option<bool>("--step")
        {
            Description = "On a terminal, show the next event of a saved run after each Enter.",
        };
        var mermaid = new Option<bool>("--mermaid") { Description = "Draw a saved run as a Mermaid sequenceDiagram." };
        var command = new Command("replay", "Repeat a saved run and draw it. The command can also repeat the trace of "
            + "a real process, and check that the results are the same. Example: replay counterexamples/A1.json --step")
        {
            files, step, mermaid,
        };
        command.SetAction(parsed =>
            parsed.GetValue(files)!.Max(file => Replayed(file, parsed.GetValue(step), parsed.GetValue(mermaid))));
        return command;
    }

    /// <summary>Repeats a saved run. Returns 1 if the run still breaks an invariant, and 0 if it doesn't.</summary>
    private static int Redone(string file, bool step, bool mermaid)
    {
        var kept = CounterexampleFile.Load(file);
        var stage = kept.Stage();
        var moves = kept.MovesIn(stage);
        var (broken, done) = stage.Do(moves);
        if (broken is null)
        {
            Console.Out.WriteLine($"{file}: the run no longer breaks {kept.Invariant}. {done.Length} of {moves.Length} "
                + $"steps were possible");
            return 0;
        }
        var again = Counterexample.Of(stage, new(kept.World, kept.Seed, done, broken), kept.Engine);
        if (mermaid) Console.Out.Write(Diagram.Mermaid(again));
        else if (step && !Console.IsInputRedirected && !Console.IsOutputRedirected) StepThrough(again);
        else Diagram.Write(again, Console.Out, colours: !Console.IsOutputRedirected);
        Console.Out.WriteLine(broken.Invariant == kept.Invariant ? $"{file}: the run still breaks {kept.Invariant}"
            : $"{file}: the run broke {kept.Invariant}, but now breaks {broken.Invariant}");
        return 1;
    }

    private static void StepThrough(Counterexample of)
    {
        foreach (var line in Diagram.Head(of)) Console.Out.WriteLine(line);
        foreach (var told in of.Events)
        {
            Console.In.ReadLine();
            foreach (var line in Diagram.Rows(told, of.Nodes)) Console.Out.WriteLine(Diagram.Coloured(told.Kind, line));
        }
        foreach (var line in Diagram.Foot(of)) Console.Out.WriteLine(line);
    }

    private static int Replayed(string file, bool step, bool mermaid)
    {
        try
        {
            if (!Directory.Exists(file) && CounterexampleFile.IsOne(file)) return Redone(file, step, mermaid);
            return TraceCheck.Run(file, (line, _) => Console.Out.WriteLine(line)) ? 0 : 1;
        }
        catch (Exception e) when (
            e is IOException or InvalidDataException or UnauthorizedAccessException
                    or ArgumentException { ParamName: "path" })
        {
            Console.Error.WriteLine($"{file}: can't be replayed ({e.Message}): give a saved run, or a file that a "
                + "process wrote with --trace");
            return 2;
        }
    }
}
