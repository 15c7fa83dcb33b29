using System.Net;
using System.Text.RegularExpressions;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class RouteTests
{
    [Fact]
    public async Task Every_released_route_and_metric_is_still_served_with_the_JSON_keys_that_the_manual_shows()
    {
        var released = await Served((await ReleasedBuild.Last).Program);
        Assert.Contains(released, name => name.EndsWith("[].highWatermark"));
        Assert.Contains("Ensemble /metrics current_epoch", released);
        var manual = await ReleasedManual.ReadAsync();
        released.RemoveWhere(name => name.Split(" .") is [_, var keys] && !manual.Shows(keys));
        Assert.Empty(released.Except(await Served(ClusterProcess.OwnProgram)));
    }

    /// <summary>Starts a program's command <c>cluster</c>, uses the cluster, and lists what its HTTP ports
    /// serve.</summary>
    private static async Task<SortedSet<string>> Served(string program)
    {
        using var folder = new TemporaryFolder();
        var layout = LocalCluster.OnFreePorts(folder.Path);
        await using var cluster = new BackgroundProcess(program, "cluster", "--dir", folder.Path,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}");
        await cluster.UntilItPrints("^bootstrap: ");
        await ClusterContent.Write(layout);
        await Operator.UntilReady(layout.Processes.Select(process => process.AdminUrl));

        var served = new SortedSet<string>();
        foreach (var process in layout.Processes)
            foreach (var route in Regex.Matches(await process.Page("/"), @"(?m)^/\w+").Select(match => match.Value))
                served.UnionWith(NamesIn(route, await process.Page(route)).Select(n => $"{process.Kind} {route} {n}"));

        var live = await cluster.UntilItPrints("(?<=live view: )[^#]+") + "live/";
        served.UnionWith(JsonKeys.In(await Operator.Http.GetStringAsync(live + "state")).Select(key => $"live {key}"));
        Assert.StartsWith("#play", await Operator.Http.GetStringAsync(live + "continue?log=plain-0"));
        Assert.Equal(HttpStatusCode.Forbidden, (await Operator.Http.PostAsync(live + "kill", null)).StatusCode);
        return served;
    }

    private static IEnumerable<string> NamesIn(string route, string page) => route switch
    {
        "/state" => JsonKeys.In(page),
        "/metrics" => Regex.Matches(page, @"(?m)^# TYPE (\S+)").Select(match => match.Groups[1].Value),
        _ => [page],
    };
}
