using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote knows its threads by their names, so it would lose one that is renamed.</summary>
[Replaces(typeof(Thread))]
internal static class ThreadNames
{
    private static readonly ConditionalWeakTable<Thread, string?> Given = [];

    public static void set_Name(this Thread self, string? name)
    {
        if (Internals.OperationOn(RuntimeProvider.Current, self) is null) self.Name = name;
        else Given.AddOrUpdate(self, name);
    }

    public static string? get_Name(this Thread self) => Given.TryGetValue(self, out var name) ? name : self.Name;
}
