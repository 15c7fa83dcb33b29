using System.Diagnostics;
using System.Net;
using Reference.Admin;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Live;
using Reference.Worlds.Live;

namespace Reference.Integration.Page;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class LiveView(BrowserFixture browser) : IClassFixture<BrowserFixture>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [InstalledFact(Installed.Chromium)]
    public async Task The_view_shows_the_successor_of_a_killed_leader_and_the_simulator_continues_before_the_kill()
    {
        var layout = LocalCluster.OnFreePorts(_folder.Path);
        await using var cluster = new BackgroundProcess(ClusterProcess.OwnProgram,
            "cluster", "--trace", "--dir", _folder.Path,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}");
        await using var tab = await browser.OpenAsync(await cluster.UntilItPrints("(?<=^live view: ).*"));
        Operator.AssertSuccess(await Installed.Run("/bin/sh", "", "-c", await tab.Page.InnerTextAsync("#hint")));
        await layout.Run("groups --reset-offsets --group readers --topic orders:0 --to-offset 40 --execute");
        await tab.Shows("#groups", "readers lags by 960 records");

        var broker = await Leader(tab, "#partition");
        using (var process = Process.GetProcessById(int.Parse(File.ReadAllText(_folder.At($"broker-{broker}/pid")))))
            process.Kill();
        await tab.Shows("#partition .Down", $"broker {broker}, not in the ISR");
        Assert.NotEqual(broker, await Leader(tab, "#partition"));

        var server = await Leader(tab, "#ensemble");
        await tab.Page.ClickAsync($"#ensemble [data-thing='{server}']");
        await tab.Page.ClickAsync("#ensemble button:has-text('Kill')");
        await tab.Shows("#ensemble .Down", $"server {server}");
        Assert.NotEqual(server, await Leader(tab, "#ensemble"));
        await tab.Page.ClickAsync("#ensemble button:has-text('Restart')");
        await tab.Shows($"#ensemble [data-thing='{server}']", "follows");

        await tab.Page.ClickAsync($"#events >> text=Broker {broker} is down.");
        await tab.Shows("#partition .Leader", $"broker {broker}");
        await tab.Page.ClickAsync("#partition >> text=Continue in the simulator");
        await tab.Shows(".stage .Leader", $"broker {broker}");
        await tab.Shows(".note", "traces were replayed");
    }

    [Fact]
    public async Task Killing_and_restarting_need_the_token_and_a_paused_process_does_not_stall_the_view()
    {
        await using var cluster = LocalCluster.OnFreePorts(_folder.Path);
        var server = cluster.Ensemble.First();
        server.Start();
        var live =
            new LiveCluster(cluster.Ensemble, cluster.Brokers, mayKill: true) { StartAgain = _ => server.Start() };
        using var page = await PageServer.OpenAsync(0, live.RespondAsync);
        using var demo = await PageServer.OpenAsync(0, new LiveCluster([server], [], mayKill: false).RespondAsync);
        var token = live.Fragment.Split('=')[1];

        Assert.Equal(HttpStatusCode.Forbidden, await Kill(page, ""));
        Assert.Equal(HttpStatusCode.Forbidden, await Kill(page, new('0', token.Length)));
        Assert.Equal(HttpStatusCode.Forbidden, await Kill(demo, ""));
        await UntilFirstServer(page, "is running");

        server.Pause();
        await UntilFirstServer(page, "doesn't respond");

        Assert.Equal(HttpStatusCode.OK, await Kill(page, token));
        await UntilFirstServer(page, "is down");

        await server.Ended;
        Assert.Equal(HttpStatusCode.Forbidden, await Post(page, "restart", ""));
        Assert.Equal(HttpStatusCode.OK, await Post(page, "restart", token));
        Assert.Equal(HttpStatusCode.Conflict, await Post(page, "restart", token));
        await UntilFirstServer(page, "is running");
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<string> Leader(Tab tab, string log) =>
        (await tab.Page.InnerTextAsync($"{log} .Leader .who b")).Trim();

    private static Task<HttpStatusCode> Kill(PageServer page, string token) => Post(page, "kill", token);

    private static async Task<HttpStatusCode> Post(PageServer page, string verb, string token) =>
        (await Operator.Http.PostAsync($"{page.Url}/live/{verb}?process=server+1&token={token}", null)).StatusCode;

    private static Task UntilFirstServer(PageServer page, string status) => Operator.Until(async () =>
    {
        var report = LiveReport.Parse(await Operator.Http.GetStringAsync($"{page.Url}/live/state"))!;
        return status == report.Moment.Processes[0].Status;
    });
}
