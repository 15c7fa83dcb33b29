using System.CommandLine;

namespace Reference.Checking.Tools;

/// <summary>The option <c>--save</c>, which writes a failed run to a file for the command <c>replay</c>.</summary>
internal sealed class SaveOption : Option<string?>
{
    public SaveOption() : base("--save") =>
        Description = "If a run breaks an invariant, write the run to this file. The command replay reads the file.";

    /// <summary>Saves a failed run if the user has passed <c>--save</c>. A run isn't saved if the command
    /// <c>replay</c> couldn't detect its failure, such as a model's livelock.</summary>
    public void Save(ParseResult parsed, Stage stage, Finding run, string engine)
    {
        if (parsed.GetValue(this) is not { } file) return;
        if (stage.Replay(run.Moves).Broken is not null) Counterexample.Of(stage, run, engine).Save(file);
        else Console.Error.WriteLine($"{file} wasn't written: the command replay can't check {run.Broken.Invariant}");
    }
}
