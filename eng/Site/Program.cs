using Reference.Site;
using Reference.Site.Spec;

if (args is not [var repository, var site, var pack, var quality])
{
    Console.Error.WriteLine("usage: Reference.Site REPOSITORY PUBLISHED_PAGE PACK BROTLI_QUALITY");
    return 2;
}
await Task.WhenAll(
    Task.Run(() => SpecSite.Write(repository, site)), FirstPicture.WriteAsync(site, SpecSite.RulesText(repository)));
Bundles.Write(site);
SitePack.Write(site, pack, int.Parse(quality, provider: null));
return 0;
