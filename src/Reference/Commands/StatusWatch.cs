using Spectre.Console;
using Line = (string Text, string Style);

namespace Reference.Commands;

/// <summary>The command <c>status --watch</c> shows the state of a cluster, and renews the view every second.</summary>
public static class StatusWatch
{
    private const int MostEvents = 5, MostGroups = 5, LinesInFile = 60;

    public static async Task<int> RunAsync(string bootstrap, string ensemble)
    {
        using var ending = new Ending(untilStdinEnds: false);
        if (!Screen.IsTerminal) await WatchAsync(bootstrap, ensemble, Print, ending.Token);
        else await AnsiConsole.Live(Text.Empty).StartAsync(live =>
            WatchAsync(bootstrap, ensemble, lines => live.UpdateTarget(new Rows(lines.Select(Fit))), ending.Token));
        return 0;

        static void Print(IEnumerable<Line> lines) =>
            Console.Out.WriteLine(string.Join('\n', lines.Select(line => line.Text)) + "\n");

        static Text Fit(Line line) =>
            new(line.Text[..Math.Min(line.Text.Length, AnsiConsole.Profile.Width - 1)] + " ", Style.Parse(line.Style));
    }

    private static async Task WatchAsync(string bootstrap, string ensemble, Action<IEnumerable<Line>> show,
        CancellationToken ending)
    {
        using var cluster = ClusterProbe.Client(bootstrap, "status");
        ClusterSnapshot? before = null;
        string[] events = [];
        while (!ending.IsCancellationRequested)
        {
            var pause = Task.Delay(TimeSpan.FromSeconds(1), ending);
            var now = await ClusterSnapshot.TakeAsync(cluster, ensemble);
            var changes = ClusterChanges.Between(before ?? now, now).Select(e => $"{DateTime.Now:HH:mm:ss}  {e}");
            events = [.. changes.Concat(events).Take(MostEvents)];
            show(View(now, before ?? now, events, bootstrap));
            before = now;
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static IEnumerable<Line> View(ClusterSnapshot now, ClusterSnapshot before, string[] events,
        string bootstrap)
    {
        var partitions = now.Partitions.Values;
        var summary = now.Metadata is null ? $"no broker responds at {bootstrap}"
            : $"{partitions.Count} partitions, {partitions.Count(p => p.Metadata.LeaderId < 0)} without a leader, "
                + $"{partitions.Count(p => p.IsTroubled)} under-replicated";
        var isWell = now.Metadata is not null && !partitions.Any(p => p.IsTroubled);
        Line[] top =
        [
            ($"{DateTime.Now:HH:mm:ss}  {summary}  (Ctrl-C ends)", isWell ? "green" : "red"),
            .. Table(ServerSnapshot.Headings, [.. now.Servers.Select(s => (s.Row, s.Mode is "down" or "not serving"))]),
            .. Brokers(now, before),
        ];
        Line[] bottom = [.. Groups(now), .. Table(["what happened last"], [.. events.Select(e => Well(e))])];
        var height = Screen.IsTerminal ? AnsiConsole.Profile.Height - 1 : LinesInFile;
        Line[] all = [.. top, .. Partitions(now, before, Math.Max(3, height - top.Length - bottom.Length - 3)),
            .. bottom];
        return all.Length <= height ? all : all.Where(line => line.Text != "").Take(height);
    }

    private static IEnumerable<Line> Brokers(ClusterSnapshot now, ClusterSnapshot before)
    {
        var led = now.Partitions.ToLookup(p => p.Value.Metadata.LeaderId, p => p.Key);
        return Table(["broker", "address", "leads", "records/s", "role"],
            [.. (now.Metadata?.Brokers ?? []).OrderBy(b => b.NodeId).Select(b => Well($"{b.NodeId}",
                $"{b.Host}:{b.Port}", $"{led[b.NodeId].Count()}", Number(led[b.NodeId].Sum(p => now.RateOf(p, before))),
                b.NodeId == now.Metadata!.ControllerId ? "controller" : ""))]);
    }

    /// <summary>Lists as many partitions as fit on the screen. Partitions in trouble come first, and partitions that
    /// receive records come next.</summary>
    private static IEnumerable<Line> Partitions(ClusterSnapshot now, ClusterSnapshot before, int most)
    {
        var rows =
            from p in now.Partitions
            let rate = now.RateOf(p.Key, before)
            let leader = p.Value.Metadata.LeaderId
            orderby leader >= 0, !p.Value.IsTroubled, p.Key.Topic.StartsWith('_'), rate is not > 0, p.Key
            select (new[] { $"{p.Key}", leader < 0 ? "none" : $"{leader}", p.Value.Isr, Number(p.Value.End),
                Number(rate), Number(p.Value.Lag) }, p.Value.IsTroubled);
        return Table(["partition", "leader", "ISR", "end offset", "records/s", "follower lag"], [.. rows], most);
    }

    private static IEnumerable<Line> Groups(ClusterSnapshot now) => now.Groups is null
        ? [("", "default"), ("the groups are unknown, because a coordinator doesn't respond", "red")]
        : Table(["group", "state", "members", "lag"], [.. now.Groups.OrderByDescending(g => g.Lag ?? long.MaxValue)
            .Select(g => Well(g.Name, g.Group.State, $"{g.Group.Members.Length}", Number(g.Lag)))], MostGroups);

    private static IEnumerable<Line> Table(string[] headings, (string[] Cells, bool IsTroubled)[] rows,
        int most = int.MaxValue)
    {
        if (rows.Length == 0) yield break;
        yield return ("", "default");
        foreach (var (i, text) in Screen.Aligned(headings, [.. rows.Take(most).Select(row => row.Cells)]).Index())
            yield return (text, i == 0 ? "bold" : rows[i - 1].IsTroubled ? "red" : "default");
        if (rows.Length > most) yield return ($"and {rows.Length - most} more", "grey");
    }

    private static (string[] Cells, bool IsTroubled) Well(params string[] cells) => (cells, false);

    private static string Number(double? number) => number?.ToString("N0") ?? "–";
}
