using System.Text.RegularExpressions;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Reads the regular expressions that users give on the command line.</summary>
internal static class TopicPattern
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Returns an expression that must match a whole name.</summary>
    public static Regex Whole(string option, string pattern) => Of(option, pattern, $@"\A(?:{pattern})\z");

    /// <summary>Returns an expression as <c>kafka-topics</c> reads it: a comma separates alternatives, and blanks and
    /// surrounding quotes don't count.</summary>
    public static Regex List(string option, string pattern) =>
        Whole(option, pattern.Replace(',', '|').Replace(" ", "").Trim('"', '\''));

    public static Regex Of(string option, string pattern, string? wrapped = null)
    {
        try
        {
            // The pattern alone comes first, so that a stray parenthesis can't pair with one of the wrapping.
            var plain = new Regex(pattern, RegexOptions.CultureInvariant, Patience);
            return wrapped is null ? plain : new(wrapped, RegexOptions.CultureInvariant, Patience);
        }
        catch (RegexParseException e)
        {
            throw new UserError(Printable.Of($"{option} {pattern}: must be a regular expression, such as 'orders.*' "
                + $"({e.Error} at character {e.Offset})"));
        }
    }
}
