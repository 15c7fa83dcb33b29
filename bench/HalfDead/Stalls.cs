using System.CommandLine;
using System.Globalization;
using Confluent.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench.HalfDead;

/// <summary>Makes one server of a real cluster half dead, and measures how the others go on.</summary>
internal static class Stalls
{
    private const string SessionKey = "zookeeper.session.timeout.ms";

    private static readonly string[] ZooKeepersSample = ["tickTime=2000", "initLimit=10", "syncLimit=5"];

    private static readonly (string Name, Func<Ward, Task<string>> Run)[] Cases =
    [
        ("hung-server", HungServer), ("refused-broker", RefusedBroker), ("cut-brokers", CutBrokers),
        ("idle-link", IdleLink), ("cut-follower", CutFollower), ("hung-broker", HungBroker),
        ("lonely-leader", LonelyLeader), ("long-append", LongAppend), ("two-folders", TwoFolders),
    ];

    public static Command Command(Option<string?> dir, Option<string> program, Option<string> only)
    {
        var command = new Command("stalls", "Measure how a cluster goes on beside hung disks and crooked networks. "
            + $"Needs Linux, gcc, iproute2 and nftables. The cases: {string.Join(", ", Cases.Select(c => c.Name))}.")
        {
            program, only,
        };
        command.SetAction((parsed, _) =>
            RunAsync(parsed.GetValue(dir), parsed.GetValue(program)!, parsed.GetValue(only)!));
        return command;
    }

    private static async Task RunAsync(string? dir, string program, string only)
    {
        Namespaces.EnterHub();
        using var network = new Namespaces(2 * LocalCluster.Size);
        var folder = new DirectoryInfo(dir ?? Directory.CreateTempSubdirectory("reference-stalls-").FullName);
        folder.Create();
        var disks = new HangingDisks(folder.FullName);
        foreach (var (name, run) in Cases.Where(one => one.Name.Contains(only, StringComparison.Ordinal)))
        {
            var cluster = LocalCluster.OnFreePorts(Path.Combine(folder.FullName, name), new ClusterOptions(false, false)
            {
                Network = network,
                Overrides = run == CutFollower ? ZooKeepersSample
                    : run == TwoFolders ? ["replica.lag.time.max.ms=30000"]
                    : NetworkAttack.Timeouts,
            });
            foreach (var server in cluster.Processes)
            {
                server.Program = program;
                disks.Fit(server);
                if (run == TwoFolders && cluster.Brokers.Contains(server)) HangingDisks.AddSickFolder(server);
                var lines = File.ReadAllLines(server.Configuration);
                File.WriteAllLines(server.Configuration, lines.Where(line => !line.Contains(SessionKey)));
            }
            await using var ward = new Ward(cluster, network);
            await ward.StartAsync();
            Console.WriteLine($"{name}: {await run(ward)}");
        }
        if (dir is null) folder.Delete(recursive: true);
    }

    /// <summary>The follower with the higher id wins an election among equals.</summary>
    private static async Task<string> HungServer(Ward ward)
    {
        var leader = await ward.LeaderAsync();
        var followers = ward.Cluster.Ensemble.Except([leader]).ToList();
        var pause = await Ward.ZnodePauseDuring(followers[0], async () =>
        {
            HangingDisks.HangFlushes(followers[1]);
            await RestartAsync(leader);
            await Wait(30);
        });
        return $"a follower's flushes hang, and the leader is restarted: no write for {Text(pause)}";
    }

    private static async Task<string> RefusedBroker(Ward ward)
    {
        var (sick, _) = await ward.RolesAsync();
        await using var ensemble = await Ward.ConnectAsync(await ward.LeaderAsync());
        var before = await ensemble.ExistsAsync("/controller_epoch");
        var pause = await ward.RecordPauseDuring(async () =>
        {
            sick.Kill();
            ward.Network.Set(NetworkFault.Firewall([ward.NumberOf(sick)], ward.PeersOf(sick),
                ward.Cluster.Brokers.Select(broker => broker.Port), refuses: true));
            await RestartAsync(sick);
            await Wait(20);
        });
        var elections = (await ensemble.ExistsAsync("/controller_epoch"))?.Version - before?.Version;
        return $"two brokers refuse the third, which restarts: {elections} new controllers, "
            + $"no record for {Text(pause)}";
    }

    private static async Task<string> CutBrokers(Ward ward)
    {
        int[] all = [.. ward.Cluster.Brokers.Select(ward.NumberOf)];
        TimeSpan? filled = null;
        await ward.RecordPauseDuring(async () =>
        {
            ward.Network.Set(NetworkFault.OneWay(all, all));
            await Wait(30);
            ward.Network.Set(NetworkFault.None);
            await using var ensemble = await Ward.ConnectAsync(await ward.LeaderAsync());
            filled = await Ward.UntilStoredIsrsAreFull(ensemble);
        });
        return $"all brokers are cut from each other for 30 s: the ISRs are full {Text(filled)} later";
    }

    private static async Task<string> IdleLink(Ward ward)
    {
        var leader = await ward.LeaderAsync();
        var followers = ward.Cluster.Ensemble.Except([leader]).ToList();
        ward.Network.Set(NetworkFault.Isolation(ward.NumberOf(followers[1])));
        await Wait(72);
        ward.Network.Set(NetworkFault.None);
        await Wait(5);
        var pause = await Ward.ZnodePauseDuring(followers[0], () =>
        {
            leader.Kill();
            return leader.Ended;
        });
        return $"a follower is isolated for 72 s, and the leader killed 5 s after that: no write for {Text(pause)}";
    }

    private static async Task<string> CutFollower(Ward ward)
    {
        var leader = await ward.LeaderAsync();
        await using var ensemble = await Ward.ConnectAsync(leader);
        var before = await ensemble.ExistsAsync("/brokers/ids");
        foreach (var follower in ward.Cluster.Ensemble.Except([leader]))
        {
            ward.Network.Set(NetworkFault.Cut(ward.NumberOf(follower), ward.PeersOf(follower)));
            await Wait(25);
            ward.Network.Set(NetworkFault.None);
            await ClusterProbe.WaitUntilServing(ward.Cluster, default);
        }
        var expired = ((await ensemble.ExistsAsync("/brokers/ids"))?.Cversion - before?.Cversion) / 2;
        return $"with tickTime=2000 and syncLimit=5, each follower is cut off in turn: {expired} brokers' sessions end";
    }

    private static async Task<string> HungBroker(Ward ward)
    {
        var (sick, controller) = await ward.RolesAsync();
        var (replaced, health) = ((TimeSpan?)null, "");
        var pause = await ward.RecordPauseDuring(async () =>
        {
            HangingDisks.HangAll(sick);
            replaced = await UntilReplaced(sick, controller);
            health = await HealthOf(sick);
        });
        return $"a broker's disk hangs: others lead after {Text(replaced)}, no record for {Text(pause)}, {health}";
    }

    private static async Task<string> LonelyLeader(Ward ward)
    {
        var (sick, witness) = await ward.RolesAsync();
        var ofPlain = await Measure();
        (witness, sick) = await ward.RolesAsync();
        return $"a leader is cut from the other brokers: {ofPlain}. If it is the controller: {await Measure()}";

        async Task<string> Measure()
        {
            TimeSpan? replaced = null;
            var pause = await ward.RecordPauseDuring(async () =>
            {
                ward.Network.Set(NetworkFault.Cut(ward.NumberOf(sick), ward.PeersOf(sick)));
                replaced = await UntilReplaced(sick, witness);
            });
            ward.Network.Set(NetworkFault.None);
            await ward.UntilInSync();
            return $"others lead after {Text(replaced)}, no record for {Text(pause)}";
        }
    }

    /// <summary>The group's member is librdkafka, with a session of six seconds.</summary>
    private static async Task<string> LongAppend(Ward ward)
    {
        var (joined, losses) = (false, 0);
        var settings = new ConsumerConfig
        {
            BootstrapServers = ward.Cluster.Bootstrap,
            GroupId = "bystanders",
            EnableAutoCommit = false,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 1000,
        };
        using var member = new ConsumerBuilder<Ignore, Ignore>(settings).SetLogHandler((_, _) => { })
            .SetPartitionsAssignedHandler((_, _) => { joined = true; })
            .SetPartitionsRevokedHandler((_, _) => { losses++; }).Build();
        member.Subscribe(Ward.Topic);
        while (!joined) member.Consume(100);

        using var client = ClusterProbe.Client(ward.Cluster.Bootstrap);
        var found = await (await client.AnyConnection())
            .Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = settings.GroupId });
        var sick = ward.Cluster.Brokers.Single(broker => broker.Id == found.NodeId);
        var writing = ward.RecordPauseDuring(async () =>
        {
            HangingDisks.HangAll(sick);
            await Wait(12);
            HangingDisks.Mend(sick);
            await Wait(8);
        });
        while (!writing.IsCompleted) member.Consume(100);
        return $"an append on a group's coordinator takes 12 s: its member loses its partitions {losses} times";
    }

    /// <summary>The stall is shorter than the replica lag, so the broker stays in the cluster.</summary>
    private static async Task<string> TwoFolders(Ward ward)
    {
        var (sick, _) = await ward.RolesAsync();
        var pauses = await ward.RecordPausesDuring(async () =>
        {
            HangingDisks.HangAll(sick);
            await Wait(12);
            HangingDisks.Mend(sick);
        });
        var bySickness = pauses.Index()
            .ToLookup(one => HangingDisks.IsInSickFolder(sick, $"{Ward.Topic}-{one.Index}"), one => one.Item);
        return $"an append in one of a broker's two folders takes 12 s: no record for {Text(bySickness[true].Max())} "
            + $"there, and for {Text(bySickness[false].Max())} in the other";
    }

    private static Task<TimeSpan?> UntilReplaced(ClusterProcess leader, ClusterProcess witness) =>
        Ward.Until(witness, partition => partition.LeaderId > 0 && partition.LeaderId != leader.Id);

    private static async Task<string> HealthOf(ClusterProcess server)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.Timeout = TimeSpan.FromSeconds(5);
        try
        {
            using var response = await http.GetAsync(new Uri($"{server.AdminUrl}/health"));
            return $"/health says {(int)response.StatusCode} {(await response.Content.ReadAsStringAsync()).Trim()}";
        }
        catch (TaskCanceledException)
        {
            return "/health doesn't answer";
        }
    }

    private static async Task RestartAsync(ClusterProcess server)
    {
        server.Kill();
        await server.Ended;
        server.Start();
    }

    private static Task Wait(int seconds) => Task.Delay(TimeSpan.FromSeconds(seconds));

    private static string Text(TimeSpan? time) =>
        time is { } some ? string.Create(CultureInfo.InvariantCulture, $"{some.TotalSeconds:F1} s") : "over a minute";
}
