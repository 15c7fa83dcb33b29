using System.CommandLine;
using System.Globalization;

namespace Reference.Checking.Tools.Sharding;

/// <summary>One of several parts of a command's work. The command numbers its items from 0, in a way that depends only
/// on its arguments, and each shard takes every <c>Count</c>-th item.</summary>
/// <param name="Index">From 0 to <c>Count</c> − 1.</param>
internal readonly record struct Shard(int Index, int Count)
{
    /// <summary>All the work.</summary>
    public static readonly Shard Whole = new(0, 1);

    private const int MaxCount = 100_000;

    public bool Has(long item) => item % Count == Index;

    /// <summary>Returns this shard's items with their numbers.</summary>
    public IEnumerable<(long Number, T Item)> Of<T>(IEnumerable<T> items)
    {
        var shard = this;
        return items.Select((item, number) => ((long)number, item)).Where(entry => shard.Has(entry.Item1));
    }

    public override string ToString() => $"{Index}/{Count}";

    /// <summary>Reads <c>I/N</c>. Kubernetes counts from 0 and most CI systems from 1, so <c>N/N</c> is another name
    /// for <c>0/N</c>.</summary>
    public static Shard? Parse(string text) =>
        text.Split('/') is [var first, var second] && Number(first) is { } index && Number(second) is { } count
        && count is > 0 and <= MaxCount && index <= count ? new(index % count, count) : null;

    private static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}

/// <summary>The option <c>--shard I/N</c>. Its value is null if the command does all the work.</summary>
internal sealed class ShardOption : Option<Shard?>
{
    /// <param name="needed">The options without which shards can't be merged: <c>--json</c>, and a seed that would
    /// otherwise be random.</param>
    public ShardOption(params Option[] needed) : base("--shard")
    {
        HelpName = "I/N";
        Description = "Do only part I of N, counted from 0 or from 1, and write it to the file of --json. "
            + "The command merge joins the N files.";
        CustomParser = argument =>
        {
            var shard = Shard.Parse(argument.Tokens[0].Value);
            if (shard is null)
                argument.AddError($"--shard takes I/N with I from 0 to N, not '{argument.Tokens[0].Value}'.");
            return shard;
        };
        Validators.Add(result =>
        {
            foreach (var option in needed.Where(option => result.GetResult(option) is null or { Implicit: true }))
                result.AddError($"--shard needs {option.Name}.");
        });
    }
}
