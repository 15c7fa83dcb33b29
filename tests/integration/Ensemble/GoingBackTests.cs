using System.Text.RegularExpressions;
using Reference.Coordination;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

public sealed class GoingBackTests
{
    [InstalledFact(Installed.Kazoo), Trait("Tier", "Full")]
    public async Task The_documented_rollback_script_copies_config_znodes_but_no_change_notifications()
    {
        using var folder = new TemporaryFolder();
        await using ConfiguredServer from = new(folder.At("from")), to = new(folder.At("to"));
        await using Reference.Clients.ZooKeeper.ZooKeeperClient ours = await from.ConnectAsync(),
            theirs = await to.ConnectAsync();
        string[] notified =
        [
            "/config/changes", "/kafka-acl-changes", "/kafka-acl-extended-changes", "/isr_change_notification",
            "/log_dir_event_notification",
        ];
        foreach (var path in (string[])["/config", "/config/topics", .. notified, .. notified.Select(n => $"{n}/note")])
            await ours.CreateAsync(path, Blob.None);
        var page = await File.ReadAllTextAsync(Installed.InRepository("docs/run/going-back.md"));
        var script = Regex.Match(page, "```python(.*?)```", RegexOptions.Singleline).Groups[1].Value;

        await Checkout.Run(Installed.Python, ["-c", script, $"{from.Address}", $"{to.Address}"]);

        Assert.NotNull(await theirs.ExistsAsync("/config/topics"));
        foreach (var path in notified) Assert.Empty(await theirs.GetChildrenAsync(path));
    }
}
