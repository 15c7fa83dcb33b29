using System.Diagnostics;
using System.Globalization;
using Reference.Chaos;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Reference.Wire.Traces;

namespace Reference.Commands;

/// <summary>The options of the command <c>chaos</c>.</summary>
/// <param name="Seed">The seed of the random faults.</param>
/// <param name="Lasts">How long the faults go on.</param>
/// <param name="PerSecond">How many records all producers together send in a second.</param>
/// <param name="Acks">Which replicas producers wait for: −1 for all in-sync replicas, 1 for the leader only.</param>
/// <param name="Loses">Whether the run deletes acknowledged records on purpose.</param>
public sealed record ChaosOptions(int Seed, TimeSpan Lasts, int PerSecond, short Acks, bool Loses);

/// <summary>Runs the command <c>chaos</c>. Clients write while processes are killed and paused. After the cluster has
/// recovered, all data is read back and checked, and all traces are replayed.</summary>
public sealed class ChaosRun(LocalCluster cluster, ChaosOptions options, CancellationToken cancellation)
{
    private static readonly TimeSpan BetweenReports = TimeSpan.FromSeconds(15), Healing = TimeSpan.FromSeconds(90);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Judge _judge = new(Workload.Producers(options.Acks));
    private int _attacks;
    private volatile bool _shouldServe = true;

    /// <summary>Runs the cluster, its clients and the faults. Returns true if the checks found no problem.</summary>
    public async Task<bool> RunAsync()
    {
        var injector = new FaultInjector(cluster, _judge, what => Say(what, "yellow"));
        try
        {
            Say("starting three ensemble servers and three brokers, each in its own process");
            injector.StartAll();
            await ClusterProbe.WaitUntilServing(cluster, cancellation);
            using var memberTrace = StartMemberTrace();
            var access = Access with { MemberTrace = memberTrace };
            await using (var work = new Workload(access, options.Acks, new(options.PerSecond), options.Seed, _judge))
            {
                await work.StartAsync();
                Say($"five producers, three ZooKeeper clients, a consumer group of two and an administrator are "
                    + $"running: the faults now go on for {options.Lasts.TotalMinutes:0.#} minutes");
                await Attack(injector, work);
                if (await Heal(injector, work)) await ReadBack(work);
            }
            injector.End();
            Say("stopping all processes, to check the brokers' files");
            await cluster.StopAsync();
            foreach (var broker in cluster.Brokers)
            {
                using var disk = new FileDisk(Path.Combine(broker.Folder, "data"));
                new Readback(Access, _judge).Files(broker.Name, disk);
            }
        }
        finally
        {
            injector.End();
        }
        var conforms = ReplayTraces();
        Tell();
        if (!conforms) Screen.Line("the run has failed, because the replay of its traces failed", "bold red");
        return _judge.IsSatisfied && conforms;
    }

    /// <summary>Replays the traces of all servers, including killed ones, and of all consumer group members. Returns
    /// true if the replay finds no problem.</summary>
    public bool ReplayTraces()
    {
        Say("replaying the traces of all servers and group members");
        try
        {
            return TraceCheck.Run(cluster.Folder, Say);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            Say($"the traces can't be replayed: {e.Message}", "red");
            return false;
        }
    }

    private TraceWriter StartMemberTrace()
    {
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, "consumers"));
        return TraceWriter.At(Path.Combine(folder.FullName, "trace.1"));
    }

    private async Task Attack(FaultInjector injector, Workload work)
    {
        await work.AllGetOnAsync(Healing, cancellation);
        var end = _clock.Elapsed + options.Lasts;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reports = Task.WhenAll(Report(over.Token), Listen(over.Token));
        foreach (var attack in FaultPlan.Draw(options.Seed))
        {
            if (_clock.Elapsed >= end) break;
            _shouldServe = attack.IsSurvivable;
            if (!attack.IsSurvivable)
                Say("the next faults hit a majority: the service may stop, but must lose nothing", "yellow");
            await injector.RunAsync(attack, cancellation);
            _attacks++;
            _shouldServe = true;
            await Task.Delay(attack.RestMs, cancellation);
        }
        await over.CancelAsync();
        await reports;
    }

    private async Task Report(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            await Task.Delay(BetweenReports, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Say($"{_attacks} attacks so far; acknowledged: {_judge.Records.Acknowledged} records, "
                + $"{_judge.Znodes.Acknowledged} znode changes and {_judge.Offsets.Commits} offset commits",
                "grey");
        }
    }

    /// <summary>Measures and prints the longest period without an acknowledged write. The measurement pauses while more
    /// than one ensemble server or more than one broker is down. The result never fails the test.</summary>
    private async Task Listen(CancellationToken over)
    {
        var (records, znodes) =
            (new Silence(() => _judge.Records.Acknowledged), new Silence(() => _judge.Znodes.Acknowledged));
        while (!over.IsCancellationRequested)
        {
            foreach (var silence in new[] { records, znodes }) silence.Look(_clock.Elapsed, _shouldServe);
            await Task.Delay(50, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        Say($"longest time without an acknowledgement while at most one server and one broker were down: "
            + $"{records.Longest.TotalSeconds:F1} s for records, {znodes.Longest.TotalSeconds:F1} s for znodes");
    }

    /// <summary>Restarts the processes that aren't running, and waits until the whole cluster works again.</summary>
    private async Task<bool> Heal(FaultInjector injector, Workload work)
    {
        Say("the faults are over: waiting until all replicas are in sync and all writers get responses");
        var began = _clock.Elapsed;
        injector.StartAll();
        while (await OutOfSync() is { Count: > 0 } troubled)
        {
            if (_clock.Elapsed - began > Healing)
            {
                _judge.NotHealed(
                    $"{Healing.TotalSeconds} s after the last fault: {string.Join("; ", troubled.Take(5))}");
                return false;
            }
            await Task.Delay(100, cancellation);
        }
        foreach (var writer in await work.AllGetOnAsync(Healing, cancellation))
            _judge.NotHealed(
                $"{writer} got no acknowledgement for {Healing.TotalSeconds} s, although all processes run");
        Say($"the cluster recovered after {(_clock.Elapsed - began).TotalSeconds:F1} s");
        return true;
    }

    /// <summary>Returns the reasons why the cluster hasn't recovered yet, such as replicas that aren't in
    /// sync.</summary>
    private async Task<IReadOnlyList<string>> OutOfSync()
    {
        foreach (var server in cluster.Ensemble)
            if (await ClusterProbe.ModeOf("127.0.0.1", server.Port, cancellation) is not ("leader" or "follower"))
                return [$"{server.Name} doesn't serve"];
        foreach (var broker in cluster.Brokers)
        {
            if (await ClusterProbe.Metadata(broker.Address, null, cancellation) is not { } metadata)
                return [$"{broker.Name} doesn't respond"];
            if (Readback.OutOfSync(broker.Name, metadata) is { Count: > 0 } some) return some;
        }
        return [];
    }

    private async Task ReadBack(Workload work)
    {
        foreach (var writer in await work.StopAsync(Healing))
            _judge.NotHealed($"{writer} still waits for a response, {Healing.TotalSeconds} s after it stopped");
        using var client = Access.ToBrokers();
        if (options.Loses) await Lose(client);
        Say($"reading everything back: {_judge.Records.Acknowledged} records and {_judge.Znodes.Written.Count} znodes");
        await new Readback(Access, _judge).AllAsync(work);
    }

    /// <summary>Deliberately deletes the older half of one partition's records, to prove that the chaos test detects
    /// lost records.</summary>
    private async Task Lose(ClusterClient client)
    {
        var half = await new AdminClient(client).OffsetAsync(Workload.Plain, 0, -1) / 2;
        var leader = await client.ConnectionTo(client.LeaderOf(Workload.Plain, 0));
        var request =
            new DeleteRecordsRequest { TimeoutMs = 10_000,
                Topics = [new() { Name = Workload.Plain, Partitions = [new() { Index = 0, Offset = half }] }] };
        var deleted = (await leader.Send(Apis.DeleteRecords, request)).Topics[0].Partitions[0];
        if (deleted.Error != ErrorCode.None)
            throw new KafkaException(deleted.Error, $"deleting records of {Workload.Plain}-0");
        Say($"--lose: deleted the first {half} records of {Workload.Plain}-0; the check must notice this", "yellow");
    }

    private void Tell()
    {
        foreach (var finding in _judge.Findings) Screen.Line($"  {finding}", "red");
        Screen.Line(_judge.Summary, _judge.IsSatisfied ? "bold green" : "bold red");
    }

    private ClusterAccess Access => new(TcpNetwork.Instance, SystemClock.Instance,
        [.. cluster.Ensemble.Select(server => (server.Name, server.Address))],
        ClusterProbe.ParseAddresses(cluster.Bootstrap, "the brokers"));

    private void Say(string text, string style = "default") =>
        Screen.Line(string.Create(CultureInfo.InvariantCulture, $"{_clock.Elapsed.TotalSeconds,7:F1} s  {text}"),
            style);
}
