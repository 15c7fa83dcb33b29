using System.CommandLine;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Finds out which options the user has written on the command line.</summary>
internal static class GivenOptions
{
    public static bool Has(this ParseResult parsed, Option option) =>
        option is Option<bool> flag ? parsed.GetValue(flag) : parsed.GetResult(option) is { Implicit: false };

    /// <summary>Returns the option that the user has chosen from several alternatives.</summary>
    /// <exception cref="UserError">The user has chosen none, or more than one.</exception>
    public static Option OneOf(this ParseResult parsed, params Option[] options) =>
        options.Where(parsed.Has).ToArray() is [var only]
            ? only
            : throw new UserError(
                $"give exactly one of {string.Join(", ", options[..^1].Select(o => o.Name))} and {options[^1].Name}");
}
