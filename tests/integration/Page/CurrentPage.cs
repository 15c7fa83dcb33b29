using Reference.Admin;
using Reference.Integration.Clients;

namespace Reference.Integration.Page;

/// <summary>A build for tests keeps the last web page, so the page's own tests bring it up to date.</summary>
internal static class CurrentPage
{
    private static readonly Lazy<Task> Built = new(async () =>
    {
        await Checkout.Run("dotnet", "build", "src/Reference", "-c", "Release", "-t:BuildPage", "--no-restore");
        SiteFiles.Use(File.OpenRead(Installed.InRepository("eng/Site/obj/page/site.pack")));
    });

    public static Task BuildAsync() => Built.Value;
}
