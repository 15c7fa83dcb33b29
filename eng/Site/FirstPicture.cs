using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Checking.Playing;
using Reference.Page;
using Reference.Page.Interop;
using Reference.Page.Playing;

namespace Reference.Site;

/// <summary>Renders the web site's start page as static HTML during the build, so that users see the page before any
/// code has loaded.</summary>
public sealed class FirstPicture : IErrorBoundaryLogger
{
    private const string Place = "<!-- first picture -->";
    private const int RandomRuns = 500;

    public static async Task WriteAsync(string site, string rules)
    {
        var player = new Player();
        player.OpenRun($"{Player.Example}");
        (DataFiles.Rules, DataFiles.Odds) = (rules, $"{Odds.Estimate(player.Run).ElementAt(RandomRuns - 1)}");
        File.WriteAllText(Path.Combine(site, "odds.txt"), DataFiles.Odds);

        var services = new ServiceCollection().AddSingleton<IErrorBoundaryLogger, FirstPicture>();
        await using var renderer = new HtmlRenderer(services.BuildServiceProvider(), NullLoggerFactory.Instance);
        var html = await renderer.Dispatcher.InvokeAsync(
            async () => (await renderer.RenderComponentAsync<App>()).ToHtmlString());
        var index = Path.Combine(site, "index.html");
        File.WriteAllText(index, File.ReadAllText(index).Replace(Place, html, StringComparison.Ordinal));
    }

    /// <summary>Makes the build fail if a Blazor component throws an exception while the web site's start page is
    /// rendered.</summary>
    public ValueTask LogErrorAsync(Exception exception) => ValueTask.FromException(exception);
}
