using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Reference.Checking.Playing;
using Reference.Integration.Clients;
using Reference.Worlds.Playground;
using Reference.Worlds.Stories;

namespace Reference.Integration.Page;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Playing(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private const string AtRisk = "A committed transaction can be lost.", Lost = "A committed transaction is lost.";

    /// <summary>A run in which a transaction is lost, at the step where it first can be.</summary>
    public static string Example { get; } =
        $"{new Address(Scenario.OfBug("B2").World, "B2", MoveText.Write(Lessons.OnHomePage.Moves), Step: 12)}";

    [InstalledFact(Installed.Chromium)]
    public async Task Keys_step_through_a_run_start_a_branch_and_undo_it()
    {
        await using var tab = await browser.OpenAsync(Example);
        await tab.Press("End");
        await tab.Shows("h1", Lost);
        await tab.Press("Home", "ArrowRight", "ArrowRight", "ArrowLeft", "1");
        await tab.Shows("[data-when=now] .number", "2");

        await tab.Page.FocusAsync("[data-thing='1']");
        await tab.Press("p");
        await tab.Shows(".card.Down", "server 1");
        await tab.Press("r");
        await tab.Shows(".controls", "Step 4 of 4");

        await tab.Press("Control+z");
        await tab.Shows(".controls", "Step 3 of 3");
        await tab.Press("ArrowLeft", "2", "End");
        await tab.Shows("h1", Lost);
    }

    [InstalledFact(Installed.Chromium)]
    public async Task Taps_step_through_a_run_and_delay_and_drop_a_message()
    {
        await using var tab = await browser.OpenAsync(Example, isPhone: true);
        await tab.Page.TapAsync("[aria-label='Back one step']");
        await tab.ShowsStep(11);
        await tab.Page.TapAsync("div[data-step='7']");
        await tab.ShowsStep(7);

        await tab.Page.TapAsync("[data-thing='3-1']");
        await tab.Page.TapAsync(".tray :text('Delay')");
        await tab.Shows(".note", "now waits");
        await tab.Page.TapAsync("[data-thing='3-1']");
        await tab.Page.TapAsync(".tray :text('Drop')");
        await tab.Shows(".controls", "Step 9 of 9");
        await tab.Page.WaitForSelectorAsync("[data-when=now] .LostMessage");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_counterexample_appears_when_a_rule_is_switched_off()
    {
        await using var tab = await browser.OpenAsync(Example);
        await Switch("ZAB-SYNC-9");
        await tab.Shows("h1", "Nothing goes wrong");
        await Switch("ZAB-SYNC-9");
        await tab.Shows("h1", AtRisk);

        await Switch("ZAB-SYNC-9");
        await tab.Page.ClickAsync("text=Switch other rules");
        await Switch("ZAB-QUORUM-1");
        await tab.Shows(".kick", "Broken in step");
        await tab.Page.WaitForSelectorAsync(".timeline:not([data-runs='0'])");

        Task Switch(string rule) => tab.Page.ClickAsync($"[aria-label='Rule {rule}']");
    }

    /// <summary>The web page uses reflection to inject bugs into the protocols. This test checks that .NET's trimming
    /// of unused code hasn't broken that feature.</summary>
    [InstalledFact(Installed.Chromium)]
    public async Task Rules_that_return_an_empty_result_break_the_same_invariants_in_a_browser()
    {
        await using var tab = await browser.OpenAsync(Example);
        foreach (var run in SavedRuns.All.Where(run => run.Off.EndsWith("/empty", StringComparison.Ordinal)))
        {
            await tab.Visit($"{run}&note={run.Off}");
            await tab.Shows("main .note", run.Off);
            await tab.Shows(".kick", SavedRuns.BrokenBy(run)!.Invariant);
        }
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_shared_address_opens_the_same_step_or_says_where_the_run_differs()
    {
        await using var mine = await browser.OpenAsync(Example);
        await mine.Press("ArrowLeft", "2", "1", "ArrowLeft");
        await mine.Page.ClickAsync("text=Share");
        var address = await mine.Page.EvaluateAsync<string>("navigator.clipboard.readText()");

        await using var yours = await browser.OpenAsync(address);
        await yours.Shows(".controls", "Step 12 of 13");
        Assert.Equal(await mine.Page.InnerTextAsync(".cards"), await yours.Page.InnerTextAsync(".cards"));

        await yours.Visit(address.Replace("off=B2", "off=", StringComparison.Ordinal));
        await yours.Shows(".note", "differs from the shared run at step 5.");
        await yours.Visit(Regex.Replace(address, "moves=[^&]*", "moves=99.99"));
        await yours.Shows(".note", "at step 1.");
        await yours.Visit("#play?world=nowhere");
        await yours.Shows("main [role=alert]", "There is no simulation with the name nowhere.");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task The_reader_answers_the_question_of_a_story_by_playing()
    {
        await using var tab = await browser.OpenAsync("#story?name=only-in-memory");
        await tab.Press("End");
        await tab.Page.ClickAsync(".choice:not(:has-text('server 2'))");
        await tab.Page.ClickAsync("text=Try again");
        await tab.Page.ClickAsync(".choice:has-text('NEWLEADER')");
        await tab.Shows("h1", "A committed write is lost.");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task On_a_phone_a_link_into_a_story_shows_its_step_and_the_page_cache_of_a_killed_broker()
    {
        await using var tab = await browser.OpenAsync("#story?name=cut-too-much&step=10", isPhone: true);
        await Assertions.Expect(tab.Page.Locator("[data-when=now]")).ToBeInViewportAsync();
        await tab.Shows(".card.Down [data-name='page cache'] .chip", "A");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task On_a_phone_a_question_leaves_the_last_step_in_sight_and_the_story_goes_on_after_it()
    {
        await using var tab = await browser.OpenAsync("#story?name=cut-too-much&step=12", isPhone: true);
        await Assertions.Expect(tab.Page.Locator(".asked h2")).ToBeInViewportAsync();
        var (step, question) = (tab.Page.Locator("[data-when=now]"), tab.Page.Locator(".asked"));
        Assert.InRange((await step.BoundingBoxAsync())!.Y, 150, (await question.BoundingBoxAsync())!.Y - 30);

        await tab.Page.TapAsync(".row [data-tip] >> nth=-1");
        await tab.Shows("#tip", "ephemeral znode");
        await tab.Visit("#story?name=cut-too-much&step=12&again");
        await tab.Page.TapAsync(".choice:has-text('leads epoch')");
        await tab.Shows(".tale", "You found it.");
        await tab.Press("End");
        await tab.Shows("h1.bad", "lost");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_run_with_two_leaders_is_shown_in_full_and_says_why_it_is_safe()
    {
        await using var tab = await browser.OpenAsync("#find?where=two-leaders&start=now");
        await tab.Shows(".play h1", "Two servers lead.");
        await tab.Shows(".why", "any two quorums share a server");
        Assert.Equal(0, await tab.Page.Locator(".run details").CountAsync());
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_stopped_search_says_how_far_it_looked_and_the_next_search_finds_a_bug()
    {
        await using var tab = await browser.OpenAsync("#find?world=zab&start=now");
        await tab.Shows(".search p", "state");
        await tab.Page.ClickAsync(".search button");
        await tab.Shows(".search p", "You stopped the search");

        await tab.Visit("#bugs");
        await tab.Shows("li:has(a[href*='off=B2&']) .tickets", "ZOOKEEPER-4646");
        await tab.Page.ClickAsync("a[href*='off=D10&']");
        await tab.Shows(".kick", "REPL-INV-10");
    }
}
