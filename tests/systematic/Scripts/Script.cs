using System.Text;

namespace Reference.Systematic.Scripts;

/// <summary>Runs test scripts. A script is a text file that contains commands for a simulated cluster, and their
/// expected output.</summary>
/// <remarks>A line that begins with <c>#</c> is a comment. The line <c>----</c> begins the trace of the commands above
/// it, and an empty line ends the trace. All other non-empty lines are commands.</remarks>
public static class Script
{
    private const string Separator = "----";

    /// <summary>Returns the files of all scripts, in the order in which people should read them.</summary>
    public static IEnumerable<string> Files(string root) =>
        Directory.EnumerateFiles(Path.Combine(root, "tests", "systematic", "Scripts"), "*.txt")
            .Order(StringComparer.Ordinal);

    /// <summary>Runs all commands of a test script. Returns the script's text, with the recorded output of each command
    /// replaced by the output of this run.</summary>
    /// <exception cref="ScriptException">A command is unknown or impossible, or it breaks an invariant.</exception>
    public static string Play(string script)
    {
        var page = new StringBuilder();
        Scene? scene = null;
        var inOldTrace = false;
        foreach (var (index, line) in script.TrimEnd().Split('\n').Index())
        {
            inOldTrace = line == Separator || (inOldTrace && line.Length > 0);
            if (inOldTrace) continue;

            var isCommand = line.Length > 0 && line[0] != '#';
            if (!isCommand && AddTrace() && line.Length > 0) page.Append('\n');
            page.Append(line).Append('\n');
            if (isCommand) Run(index + 1, line);
        }
        AddTrace();
        return page.ToString();

        bool AddTrace()
        {
            if (scene?.TakeTrace() is not { Count: > 0 } trace) return false;
            page.Append(Separator).Append('\n').AppendJoin('\n', trace).Append('\n');
            return true;
        }

        void Run(int number, string command)
        {
            try
            {
                if (scene is null) scene = Scene.Start(command);
                else scene.Do(command);
            }
            catch (Exception e)
            {
                throw new ScriptException($"line {number}, \"{command}\": {e.Message}", e);
            }
        }
    }
}

/// <summary>A command of a test script is unknown or impossible, or breaks an invariant.</summary>
public sealed class ScriptException(string message, Exception? cause = null) : Exception(message, cause);
