using Reference.Admin;

namespace Reference.Integration.Page;

/// <summary>A build for tests keeps the last web page, so the page's own tests bring it up to date.</summary>
internal static class CurrentPage
{
    private static readonly Lazy<Task> Built = new(() => Task.Run(() => SiteFiles.Use(File.OpenRead(PageBuild.Run()))));

    public static Task BuildAsync() => Built.Value;
}
