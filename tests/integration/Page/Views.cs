using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using StbImageSharp;

namespace Reference.Integration.Page;

[Collection(OwnProcesses.Name)]
public sealed partial class Views(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private static readonly (string Address, string Text)[] All =
    [
        ("#play", "This is how"), ("#run?world=running-partition", "broker 1"), (Playing.Example, "can be lost"),
        ("#story?name=a-broker-fails&step=3", "broker 1"), ("#story?name=cut-too-much&step=12", "Which step"),
        ("#stories", "Only in memory"), ("#story?name=only-in-memory", "Next step"),
        ("#story?name=only-some-links-fail&step=2", "votes for"), ("#run?world=running-five-servers", "Five servers"),
        ("#bugs", "known bugs"), ("#find", "Search"), ("#live", "cluster"), ("spec/index.html", "ZAB"),
    ];

    /// <summary>Makes the running cluster go to the given time at once, and stay there.</summary>
    private const string StopClockAt = """
        end => {
          const start = page.startClock;
          page.startClock = (now, until, speed, tick) => start(now, end, speed, tick);
        }
        """;

    [InstalledFact(Installed.Chromium, Installed.Python), Trait("Tier", "Nightly")]
    public async Task Every_view_of_the_exported_page_is_accessible_on_a_phone_from_another_web_server()
    {
        using var folder = new TemporaryFolder();
        Operator.AssertSuccess(
            await Installed.Run(ClusterProcess.OwnProgram, "", "page", "--export", folder.At("a/b")));
        await using var server = new BackgroundProcess(
            Installed.Python, "-u", "-m", "http.server", "0", "--bind", "127.0.0.1", "--directory", folder.Path);
        var site = await server.UntilItPrints(@"http://[\d.:]+/") + "a/b/";
        await using var tab = await browser.OpenAsync(site, isPhone: true);

        foreach (var (address, text) in All)
        {
            await tab.Visit(address);
            await tab.Shows("main", text);
            await AssertAccessible(tab);
        }
    }

    [InstalledFact(Installed.Chromium), Trait("Tier", "Full")]
    public async Task A_search_in_the_specification_leads_to_a_rule_and_to_the_run_that_breaks_without_it()
    {
        await using var tab = await browser.OpenAsync();
        await tab.Visit("spec/");
        foreach (var term in (string[])["high watermark", "Split brain", "quorum"])
        {
            await tab.Page.FillAsync("input.ask", term);
            await tab.Shows(".hits a b", term);
            await tab.Shows(".hits a small", "Glossary");
        }
        await tab.Page.FillAsync("input.ask", "REPL-ACK-3");
        await tab.Page.ClickAsync("a[href$='#REPL-ACK-3']");
        await tab.Page.ClickAsync("#REPL-ACK-3 >> text=Play this run");
        await tab.Shows(".kick", "Broken in step");
    }

    [InstalledTheory(Installed.InterFont), InlineData(false), InlineData(true), Trait("Tier", "Full")]
    public async Task The_start_page_looks_like_its_saved_screenshots(bool isPhone)
    {
        await using var tab = await browser.OpenAsync("#stories", isPhone);
        await tab.Page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.Reduce });
        await tab.Page.EvaluateAsync(StopClockAt, 6200);
        await tab.Visit("#play");
        await tab.Shows(".caption", "6 s");
        List<string> changed = [];
        foreach (var scheme in (ColorScheme[])[ColorScheme.Light, ColorScheme.Dark])
        {
            await tab.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            var name = $"page/play-{tab.Page.ViewportSize!.Width}-{scheme}.png".ToLowerInvariant();
            var now = await tab.Page.ScreenshotAsync(new() { Path = Installed.InRepository($"artifacts/{name}") });
            if (!LookAlike(File.ReadAllBytes(Installed.InRepository($"docs/learn/{name}")), now)) changed.Add(name);
        }
        Assert.True(changed is [],
            $"{string.Join(" and ", changed)} changed. "
                + "If the new screenshots in artifacts/page look right, copy them to docs/learn/page.");
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("GET", "nowhere", "localhost", 404)]
    [InlineData("POST", "index.html", "localhost", 405)]
    [InlineData("GET", "index.html", "example.com", 403)]
    public async Task The_server_refuses_a_wrong_request(string method, string path, string host, int status)
    {
        using var request = new HttpRequestMessage(new(method), browser.Url + path) { Headers = { Host = host } };
        Assert.Equal(status, (int)(await Operator.Http.SendAsync(request)).StatusCode);
    }

    private static async Task AssertAccessible(Tab tab)
    {
        Assert.Equal(390, await tab.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        var faults = (await tab.Page.RunAxe()).Violations.Select(v => $"{v.Help}: {v.Nodes[0].Html}").ToList();
        Assert.True(faults is [], $"{tab.Page.Url}\n{string.Join('\n', faults)}");
    }

    /// <summary>Returns whether two screenshots are nearly equal. A few pixels may differ, because versions of Chromium
    /// smooth edges differently.</summary>
    private static bool LookAlike(byte[] saved, byte[] now)
    {
        var (a, b) = (Pixels(saved), Pixels(now));
        return a.Length == b.Length && a.Zip(b).Count(p => Math.Abs(p.First - p.Second) > 64) < a.Length / 1000;

        static byte[] Pixels(byte[] png) => ImageResult.FromMemory(png, ColorComponents.RedGreenBlue).Data;
    }
}
