using Reference.Hosting;
using Reference.Hosting.Patterns;

namespace Reference.Integration.Hosting;

public sealed class ClientPatternTests
{
    private static readonly string[] Names = ["a", "ab", "a.b", "a1", new('a', 5000)];

    [Theory, InlineData("a|ab", "a ab"), InlineData(@"\Qa.b\E", "a.b"), InlineData(@"(?P<x>a)[[:digit:]]", "a1")]
    [InlineData(@"(?i)A\pL", "ab"), InlineData("(a*)*c", ""), InlineData(@"a\\Q|a1", "a1")]
    public void A_regex_matches_whole_names_without_backtracking(string pattern, string matches) => Assert.Equal(
        matches, string.Join(' ', new ClientPattern(pattern).Filter(Names, name => name, SystemClock.Instance)));

    [Theory, InlineData("a)|(b"), InlineData(@"(a)\1"), InlineData("(?=a)a"), InlineData("(a{1000}){1000}")]
    [InlineData("[[:odd:]]"), InlineData(@"a\")]
    public void A_malformed_unsupported_or_huge_regex_is_rejected(string pattern) =>
        Assert.Throws<FormatException>(() => new ClientPattern(pattern));

    [Fact]
    public void A_regex_with_too_many_distinct_characters_is_rejected() => Assert.Throws<FormatException>(() =>
        new ClientPattern(string.Concat(Enumerable.Range(0x4e00, 1000).Select(code => (char)code))));

    [Fact]
    public async Task Slow_regex_matches_run_one_at_a_time_and_do_not_delay_fast_ones()
    {
        var clock = new ManualClock();
        var searches = new PatternSearches(clock);
        TaskCompletionSource isInTurn = new(TaskCreationOptions.RunContinuationsAsynchronously), mayEnd = new();
        var tries = 0;
        var first = searches.FilterAsync("a", Slow(() =>
        {
            if (++tries == 1) return;
            isInTurn.SetResult();
            mayEnd.Task.Wait();
        }));
        await isInTurn.Task;
        var second = searches.FilterAsync("ab", Slow(() => { }));

        Assert.Equal(["a1"], await searches.FilterAsync("a1", ["a1"]));
        Assert.False(second.IsCompleted);
        mayEnd.SetResult();
        Assert.Equal(["a", "ab"], (await Task.WhenAll(first, second)).SelectMany(names => names));

        IEnumerable<string> Slow(Action begin)
        {
            begin();
            clock.Advance(100);
            foreach (var name in Names) yield return name;
        }
    }

    [Fact]
    public void Filter_throws_if_regex_matching_takes_too_long()
    {
        var clock = new ManualClock();
        Assert.Throws<FormatException>(() => new ClientPattern("a").Filter(Names, Slowly, clock));

        string Slowly(string name)
        {
            clock.Advance(1000);
            return name;
        }
    }
}
