using Microsoft.Playwright;

namespace Reference.Bench;

/// <summary>Controls the installed Chromium browser in headless mode.</summary>
public sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    /// <summary>The path of the browser, or null if it isn't in a folder of <c>PATH</c>.</summary>
    public static string? Program { get; } =
        (from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
         from name in new[] { "chromium", "chromium-browser", "google-chrome" }
         select Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    public static async Task<Chromium> StartAsync()
    {
        var program = Program ?? throw new FileNotFoundException("no browser was found: install the package chromium");
        var playwright = await Playwright.CreateAsync();
        return new(playwright, await playwright.Chromium.LaunchAsync(
            new() { ExecutablePath = program, Args = ["--disable-gpu", "--disable-lcd-text"] }));
    }

    /// <summary>Opens a browser tab with an empty cache. The tab has the size of a laptop or phone screen.</summary>
    public async Task<IPage> NewTabAsync(bool isPhone = false, bool runsScripts = true)
    {
        var tab = await browser.NewPageAsync(new()
        {
            ViewportSize = isPhone ? new() { Width = 390, Height = 844 } : new() { Width = 1440, Height = 900 },
            HasTouch = isPhone,
            JavaScriptEnabled = runsScripts,
            Permissions = ["clipboard-read", "clipboard-write"],
        });
        tab.SetDefaultTimeout(120_000);
        return tab;
    }

    /// <summary>Loads our web page from the given URL, and waits until the page is ready for input.</summary>
    public static async Task LoadAsync(IPage tab, string address)
    {
        await tab.GotoAsync(address);
        await tab.WaitForSelectorAsync("html[data-state=ready]");
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}
