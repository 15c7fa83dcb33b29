using Microsoft.Playwright;
using Reference.Integration.Clients;
using Reference.Integration.Operating;
using Reference.Worlds.Stories;

namespace Reference.Integration.Page;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Running(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private const string CollidingLabels = """
        [...document.querySelectorAll('.roll span[data-place=shown]')]
          .map(label => Object.assign(label.getBoundingClientRect(), { text: label.textContent }))
          .filter((a, _, all) => all.some(b => a !== b
            && a.left + 2 < b.right && b.left + 2 < a.right && a.top + 3 < b.bottom && b.top + 3 < a.bottom))
          .map(box => box.text)
        """;

    [InstalledFact(Installed.Chromium)]
    public async Task The_course_begins_within_the_budget_and_the_other_worlds_come_on_demand()
    {
        await using var tab = await browser.OpenAsync(isPhone: true);
        // A release compresses the page harder, and PrecompiledPackagesTests holds it to 3.1 MB.
        Assert.InRange(await BytesUntilFirstLesson(tab), 1, 3_600_000);

        await tab.Page.RouteAsync("**/worlds.bin", to => to.FulfillAsync(new() { Body = "" }), new() { Times = 1 });
        await tab.Visit("#bugs");
        await tab.Shows("main [role=alert]", "couldn't be downloaded");
        await tab.Visit("#find");
        await tab.Page.TapAsync(".areas >> text=Consumer groups");
        await tab.Shows("#world", "member");
        Assert.InRange(await tab.Page.Locator("#world option").CountAsync(), 2, 20);
    }

    [InstalledFact(Installed.Chromium)]
    public async Task The_start_page_shows_an_election_without_scripts()
    {
        await using var tab = await browser.OpenAsync(runsScripts: false);
        await tab.Shows("h1", "This is how ZooKeeper and Kafka replicate.");
        await Assertions.Expect(tab.Page.Locator(".roll :text('is elected')")).ToBeInViewportAsync();
    }

    [InstalledFact(Installed.Chromium)]
    public async Task Writes_are_committed_by_themselves_and_again_after_a_kill_and_a_cut()
    {
        await using var tab = await browser.OpenAsync();
        await tab.Shows(".caption", "Committed up to 1.");
        await tab.Page.ClickAsync("text=4×");
        await tab.Page.ClickAsync(".card.Leader");
        await tab.Shows(".caption", "Committed up to 2.");

        await tab.Page.ClickAsync(".card.Down");
        await tab.Shows("[data-thing='3']", "follows server 2");
        await tab.Page.ClickAsync("text=Cut the network");
        await tab.Shows(".caption", "Committed up to 3.");
        await tab.Page.ClickAsync("text=Heal the network");
        await tab.Shows("[data-thing='2']", "follows server 3");

        await tab.Page.ClickAsync(".tabs >> text=Partitions");
        await tab.Page.ClickAsync(".card.Leader:has-text('broker 1')");
        await tab.Shows(".card.Leader", "leads epoch 1");

        await tab.Page.ClickAsync(".tabs >> text=Groups");
        await tab.Shows("[data-thing='2']", "owns 2 partitions");
        await tab.Press("k");
        await tab.Shows("[data-thing='2']", "owns 3 partitions");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_paused_run_can_be_rewound_shared_and_resumed_from_any_step()
    {
        await using var mine = await browser.OpenAsync();
        await mine.Page.ClickAsync("text=4×");
        await mine.Shows(".caption", "Committed up to 1.");
        await mine.Press("k");
        await mine.Shows(".caption", "Committed up to 2.");
        await mine.Page.WaitForFunctionAsync("page.readClock() > 20000");
        await mine.Page.ClickAsync("text=Share");
        var whileRunning = await mine.Page.EvaluateAsync<string>("navigator.clipboard.readText()");
        await mine.Page.ClickAsync("[aria-label=Pause]");
        await mine.Press("ArrowLeft", "ArrowLeft");
        await mine.ShowsStep(118);
        await mine.Page.ClickAsync("text=Share");
        var paused = await mine.Page.EvaluateAsync<string>("navigator.clipboard.readText()");

        await using var yours = await browser.OpenAsync(paused);
        await yours.ShowsStep(118);
        Assert.Equal(await mine.Page.InnerTextAsync(".cards"), await yours.Page.InnerTextAsync(".cards"));
        await yours.Page.ClickAsync("[aria-label=Play]");
        await yours.Page.ClickAsync(".running .card.Down");
        await yours.Shows("[data-thing='3']", "follows server 2");

        await yours.Visit(whileRunning);
        await yours.ShowsStep(120);
        await yours.Shows(".card.Down", "server 3");
        await yours.Visit("#play?world=running-zab&past=0x9_3.1");
        await yours.Shows("main [role=alert]", "differs from the shared one at its step 10.");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_tap_or_a_key_cuts_one_link_and_the_cut_survives_a_pause_and_a_shared_address()
    {
        await using var mine = await browser.OpenAsync(isPhone: true);
        await mine.Page.TapAsync("text=4×");
        await mine.Shows(".caption", "Committed up to 1.");
        await mine.Page.TapAsync(Link("Cut", 1, 3));
        await mine.Shows("[data-thing='1']", "votes for server 1");
        await mine.Page.PressAsync(Link("Cut", 2, 3), "Space");
        await mine.Shows(".caption", "Committed up to 2.");
        await mine.Page.TapAsync("text=Share");

        await using var yours =
            await browser.OpenAsync(await mine.Page.EvaluateAsync<string>("navigator.clipboard.readText()"));
        await yours.Page.ClickAsync(Link("Mend", 2, 3));
        await yours.Page.ClickAsync("[aria-label=Play]");
        await yours.Shows("[data-thing='3']", "follows server 2");
        await yours.Shows(Link("Mend", 1, 3), "Mend");

        static string Link(string verb, int a, int b) =>
            $"[aria-label='{verb} the link between server {a} and server {b}']";
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_shared_run_opens_although_a_click_in_its_past_no_longer_fits_between_two_steps()
    {
        await using var tab = await browser.OpenAsync("#play?world=running-zab&past=0x9_2.2.0.900_0x9");
        await tab.Shows(".card.Down", "server 3");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task With_reduced_motion_the_cluster_runs_in_steps_of_a_second()
    {
        await using var tab = await browser.OpenAsync("#stories");
        await tab.Page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.Reduce });
        await tab.Visit("#play");
        await tab.Shows(".caption", "Committed up to 1.");
        Assert.Equal(200, await tab.Page.EvaluateAsync<double>("page.readClock() % 1000"));
    }

    [InstalledFact(Installed.Chromium)]
    public async Task The_map_leads_through_the_whole_course_and_on_to_a_failure()
    {
        await using var tab = await browser.OpenAsync("#stories", isPhone: true);
        await tab.Page.TapAsync(".map a[aria-label^='Story 1']");
        await tab.Page.TapAsync("[aria-label='Forward one step']");
        await tab.Shows(".Leader .disk", "1.1");

        foreach (var chapter in Course.All)
        {
            await tab.Shows("h1", chapter.Title);
            await tab.Press("End");
            await tab.Shows(".tale", chapter.Question);
            await Assertions.Expect(tab.Page.Locator(".otherwise a"))
                .ToHaveAttributeAsync("href", $"#story?name={chapter.Failure}");
            Assert.Empty(await tab.Page.EvaluateAsync<string[]>(CollidingLabels));
            foreach (var (lab, _) in chapter.Labs)
            {
                await tab.Shows($".labs a[href='spec/labs.html#{lab}'] + code", $"reference lab {lab} --dir");
                Assert.Contains($"id=\"{lab}\"", await Operator.Http.GetStringAsync(browser.Url + "spec/labs.html"));
            }
            await tab.Page.TapAsync(chapter == Course.All[^1] ? ".otherwise a" : "text=Next story");
        }
        await tab.Shows("h1", "The winner that can't write");
    }

    [InstalledFact(Installed.Chromium)]
    public async Task A_delayed_update_of_the_address_does_not_undo_a_navigation()
    {
        await using var tab = await browser.OpenAsync();

        // The timer fires after the address has changed, but before the event that says so.
        var address = await tab.Page.EvaluateAsync<string>("""
            () => {
              const real = setTimeout, timers = [];
              setTimeout = run => void timers.push(run);
              page.remember('#play', false);
              setTimeout = real;
              location.hash = '#stories';
              timers[0]();
              return location.hash;
            }
            """);

        Assert.Equal("#stories", address);
    }

    internal static async Task<int> BytesUntilFirstLesson(Tab tab)
    {
        await Assertions.Expect(tab.Page.Locator(".onward .pill")).ToBeInViewportAsync(new() { Ratio = 1 });
        await tab.Page.TapAsync("[aria-label=Pause]");
        await tab.Press("?", "ArrowLeft");
        await tab.Visit($"#story?name={Course.All[0].Name}");
        await tab.Shows("h1", Course.All[0].Title);
        return await tab.Page.EvaluateAsync<int>(
            "performance.getEntries().reduce((sum, e) => sum + (e.encodedBodySize ?? 0), 0)");
    }
}
