using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Reference.Integration.Page;

/// <summary>A browser tab. Disposing the tab fails the test if the web page has reported an error, or has sent a
/// request outside its own site.</summary>
public sealed class Tab : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _problems = [];
    private readonly Uri _site;

    public Tab(IPage page, Uri site)
    {
        (Page, _site) = (page, site);
        page.PageError += (_, error) => _problems.Enqueue(error);
        page.Console += (_, message) => NoteIf(message.Type == "error", $"{message.Location}: {message.Text}");
        page.Request += (_, request) => NoteIf(new Uri(request.Url).Authority != site.Authority, request.Url);
    }

    public IPage Page { get; }

    public Task Visit(string address) => Page.GotoAsync(new Uri(_site, address).AbsoluteUri);

    /// <summary>Waits until the first element that matches the selector contains the text.</summary>
    public Task Shows(string selector, string text) =>
        Assertions.Expect(Page.Locator(selector).First).ToContainTextAsync(text);

    public Task ShowsStep(int step) => Shows(".controls b", $"Step {step} of");

    public async Task Press(params string[] keys)
    {
        foreach (var key in keys) await Page.Keyboard.PressAsync(key);
    }

    public async ValueTask DisposeAsync()
    {
        await Page.CloseAsync();
        Assert.True(_problems.IsEmpty, string.Join('\n', _problems));
    }

    private void NoteIf(bool isProblem, string text)
    {
        if (isProblem) _problems.Enqueue(text);
    }
}
