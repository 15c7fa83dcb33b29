using Reference.Site;
using Reference.Site.Spec;

if (args is not [var repository, var site, var pack])
{
    Console.Error.WriteLine("usage: Reference.Site REPOSITORY PUBLISHED_PAGE PACK");
    return 2;
}
await Task.WhenAll(
    Task.Run(() => SpecSite.Write(repository, site)), FirstPicture.WriteAsync(site, SpecSite.RulesText(repository)));
Bundles.Write(site);
SitePack.Write(site, pack);
return 0;
