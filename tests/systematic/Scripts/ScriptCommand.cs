using System.CommandLine;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Scripts;

/// <summary>The command <c>scripts</c> runs all test scripts. Each script contains its expected trace, which the
/// command compares with the actual trace. The option <c>--write</c> updates the expected traces.</summary>
public static class ScriptCommand
{
    public static Command Make()
    {
        var write = new Option<bool>("--write") { Description = "Write the new traces into the scripts." };
        var command = new Command("scripts", "Run all scripts again. The exit code is 1 if a trace has changed.")
        {
            write,
        };
        command.SetAction(parsed =>
            Script.Files(RuleIndex.Root()).Count(file => !IsCurrent(file, parsed.GetValue(write))) == 0 ? 0 : 1);
        return command;
    }

    /// <summary>Runs a test script, and returns whether the output matches the expected output in the script's file. If
    /// the parameter <c>write</c> is true, a mismatch doesn't fail, but overwrites the expected output.</summary>
    private static bool IsCurrent(string file, bool write)
    {
        try
        {
            var script = File.ReadAllText(file);
            var played = Script.Play(script);
            if (played == script) return true;
            Console.Out.WriteLine(write
                ? $"{file}: written"
                : $"{file}: the trace has changed: run scripts --write, and read what is different");
            if (write) File.WriteAllText(file, played);
            return write;
        }
        catch (ScriptException e)
        {
            Console.Out.WriteLine($"{file}: {e.Message}");
            return false;
        }
    }
}
