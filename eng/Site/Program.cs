using Reference.Site;

if (args is not [var repository, var site, var pack])
{
    Console.Error.WriteLine("usage: Reference.Site REPOSITORY PUBLISHED_PAGE PACK");
    return 2;
}
File.WriteAllText(Path.Combine(site, "rules.txt"), repository[..0]);
File.WriteAllText(Path.Combine(site, "odds.txt"), "0");
SitePack.Write(site, pack);
return 0;
