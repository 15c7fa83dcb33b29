using System.CommandLine;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Spec;

/// <summary>The command <c>spec</c> checks that the generated pages in <c>spec/</c> are up to date. With
/// <c>--write</c>, the command updates the pages.</summary>
public static class SpecCommand
{
    public static Command Make()
    {
        var write = new Option<bool>("--write")
        {
            Description = "Write the pages. Find a new run for each saved trace that no longer breaks its invariant.",
        };
        var command = new Command("spec",
            "Check that the generated pages of spec/ are up to date. The exit code is 1 if one isn't.")
        {
            write,
        };
        command.SetAction(parsed =>
        {
            var root = RuleIndex.Root();
            if (parsed.GetValue(write))
                foreach (var trace in SpecTrace.All.Where(t => !t.IsCurrent(root))) trace.FindAndSave(root);
            var pages = SpecPages.All(root);
            var differences = SpecPages.Differences(root, pages);
            foreach (var file in differences)
            {
                Console.Out.WriteLine(parsed.GetValue(write)
                    ? $"{file}: written"
                    : $"{file}: error SPEC001: this page is out of date: run spec --write, and read what has changed");
                if (!parsed.GetValue(write)) continue;
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, file))!);
                File.WriteAllText(Path.Combine(root, file), pages[file]);
            }
            return differences.IsEmpty || parsed.GetValue(write) ? 0 : 1;
        });
        return command;
    }
}
