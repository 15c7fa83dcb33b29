using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench.Growth;

/// <summary>Gives three brokers with 4,096 descriptors each many replicas, in topics of 100 partitions. It produces to
/// one partition beside them, and then kills and restarts first an ordinary broker and then the controller.</summary>
internal sealed record ManyReplicas() : Trial("replicas", "replicas", 100_000)
{
    private const string Busy = "busy";
    private const int Descriptors = 4096, PartitionsPerTopic = 100, TopicsPerRequest = 100;
    private const int RestSeconds = 2, IdleSeconds = 5, ProduceSeconds = 4;
    private const int PollMs = 20, RequestsUnderWay = 5, TimeoutMs = 120_000;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        await using var cluster = subject.Cluster(folder);
        LimitDescriptors(cluster);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, cancellation);
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        await CreateAsync(client, [Topic(Busy, 1)]).WaitAsync(cancellation);
        await ProduceAsync(client, 2 * ProduceSeconds, cancellation);       // until the compiler has done its work
        var alone = await ProduceAsync(client, ProduceSeconds, cancellation);

        var topics = Enumerable.Range(0, (size + 2) / 3).Chunk(PartitionsPerTopic)
            .Select((partitions, n) => Topic($"idle-{n:D4}", partitions.Length));
        var created = await SecondsOf(() => CreateAsync(client, topics).WaitAsync(cancellation));
        await Task.Delay(TimeSpan.FromSeconds(RestSeconds), cancellation);
        var beside = await ProduceAsync(client, ProduceSeconds, cancellation);
        var cpu = Measurement.CpuSeconds(cluster.Brokers);
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds), cancellation);
        List<Figure> figures =
        [
            new("creating the replicas", "s", created, Scaling.Total),
            new("produce beside them, against none", "ratio", beside / alone, Scaling.Rate),
            new("three idle brokers", "cores", (Measurement.CpuSeconds(cluster.Brokers) - cpu) / IdleSeconds,
                Scaling.Total),
            new("memory of three brokers", "MB", cluster.Brokers.Sum(Megabytes), Scaling.Total),
        ];
        foreach (var isController in (bool[])[false, true])
        {
            var metadata = await client.RefreshAsync(null);
            var victim = cluster.Brokers.First(broker => broker.Id == metadata.ControllerId == isController);
            var who = isController ? "the controller" : "a broker";
            var failover = await FailOverAsync(cluster, victim, metadata, cancellation);
            figures.Add(new($"{who} is killed, until all have leaders", "s", failover, Scaling.Total));
            await WaitForIsrsAsync(cluster, victim, LocalCluster.Size - 1, cancellation);
            victim.Start();
            var rejoined = await SecondsOf(() => WaitForIsrsAsync(cluster, victim, LocalCluster.Size, cancellation));
            if (!isController) figures.Add(new("it starts, until it is in all ISRs", "s", rejoined, Scaling.Total));
            await ElectPreferredAsync(client).WaitAsync(cancellation);
            await Task.Delay(TimeSpan.FromSeconds(RestSeconds), cancellation);
        }
        var stopped = await SecondsOf(cluster.Brokers.First().StopAsync);
        return [.. figures, new("a broker hands over and stops", "s", stopped, Scaling.Total)];
    }

    private static void LimitDescriptors(LocalCluster cluster)
    {
        if (OperatingSystem.IsWindows()) return;
        var (script, program) = (Path.Combine(cluster.Folder, "limited.sh"), cluster.Brokers.First().Program);
        var runtime = program.EndsWith(".dll", StringComparison.Ordinal) ? "dotnet " : "";
        File.WriteAllText(script,
            $"#!/bin/sh\nulimit -n {Descriptors} && exec {runtime}'{program.Replace("'", @"'\''")}' \"$@\"\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        foreach (var broker in cluster.Brokers) broker.Program = script;
    }

    private static CreatableTopic Topic(string name, int partitions) =>
        new() { Name = name, PartitionCount = partitions, ReplicationFactor = LocalCluster.Size };

    private static async Task CreateAsync(ClusterClient client, IEnumerable<CreatableTopic> topics)
    {
        foreach (var some in topics.Chunk(TopicsPerRequest))
            foreach (var topic in await new AdminClient(client, TimeoutMs).CreateTopicsAsync(some))
                if (topic.Error != ErrorCode.None) throw new KafkaException(topic.Error, $"{topic.ErrorMessage}");
    }

    /// <summary>Returns the requests a second. Each has one small record, so the brokers' work for a request is the
    /// limit, and neither the client nor the disk.</summary>
    private static async Task<double> ProduceAsync(ClusterClient client, int seconds, CancellationToken cancellation)
    {
        await client.RefreshAsync([Busy]);
        var leader = await client.ConnectionTo(client.LeaderOf(Busy, 0));
        using var batch = new BatchBuilder(0);
        batch.Add(hasKey: false, default, hasValue: true, new byte[100], client.Clock.WallMs);
        ProducePartition data = new() { Records = new(batch.Seal(Compression.None)) };
        ProduceTopic topic = new() { Name = Busy, Partitions = [data] };
        var request = new ProduceRequest { Acks = -1, TimeoutMs = TimeoutMs, Topics = [topic] };
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, RequestsUnderWay).Select(async _ =>
        {
            var count = 0;
            for (; clock.Elapsed.TotalSeconds < seconds; count++)
                if ((await leader.Send(Apis.Produce, request)).Topics[0].Partitions[0].Error is not 0 and var error)
                    throw new KafkaException(error, "producing");
            return count;
        })).WaitAsync(cancellation);
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Kills a broker, and returns the seconds until the metadata names another leader for each of its
    /// partitions, and that leader answers for it.</summary>
    private static async Task<double> FailOverAsync(LocalCluster cluster, ClusterProcess victim,
        MetadataResponse before, CancellationToken cancellation)
    {
        var orphans = before.Topics.Select(topic => (topic.Name, Indexes: topic.Partitions
                .Where(partition => partition.LeaderId == victim.Id).Select(partition => partition.Index).ToArray()))
            .Where(topic => topic.Indexes.Length > 0).ToArray();
        var others = string.Join(',', cluster.Brokers.Where(other => other != victim).Select(other => other.Address));
        using var client = ClusterProbe.Client(others, "bench");
        await client.RefreshAsync([]);
        var clock = Stopwatch.StartNew();
        victim.Kill();
        // Asking for everything again and again would take the processors from the servers.
        while (!await AreLedAsync(orphans[^1..]) || !await AreLedAsync(orphans)) await Task.Delay(PollMs, cancellation);
        var seconds = clock.Elapsed.TotalSeconds;
        await victim.Ended;
        return seconds;

        async Task<bool> AreLedAsync((string Name, int[] Indexes)[] topics)
        {
            await client.RefreshAsync([.. topics.Select(topic => topic.Name)], askLast: victim.Id);
            var byLeader = topics.SelectMany(topic => topic.Indexes, (topic, index) => (topic.Name, Index: index))
                .ToLookup(partition => client.LeaderOf(partition.Name, partition.Index));
            return !byLeader.Contains(victim.Id) && !byLeader.Contains(-1)
                && (await Task.WhenAll(byLeader.Select(its => LeadsAsync(client, its.Key, its)))).All(leads => leads);
        }
    }

    private static async Task<bool> LeadsAsync(ClusterClient client, int broker,
        IEnumerable<(string Name, int Index)> partitions)
    {
        const long Latest = -1;
        var response = await (await client.ConnectionTo(broker)).Send(Apis.ListOffsets, new ListOffsetsRequest
        {
            Topics = [.. partitions.GroupBy(partition => partition.Name).Select(topic => new ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions =
                    [.. topic.Select(one => new ListOffsetsPartition { Index = one.Index, Timestamp = Latest })],
            })],
        });
        return response.Topics.All(topic => topic.Partitions.All(partition => partition.Error == ErrorCode.None));
    }

    private static async Task WaitForIsrsAsync(LocalCluster cluster, ClusterProcess victim, int members,
        CancellationToken cancellation)
    {
        var witness = cluster.Brokers.First(other => other != victim).Address;
        while (await ClusterProbe.Metadata(witness, null, cancellation) is not { } metadata
            || metadata.Topics.Any(topic => topic.Partitions.Any(partition => partition.Isr.Length != members)))
            await Task.Delay(10 * PollMs, cancellation);
    }

    private static async Task ElectPreferredAsync(ClusterClient client)
    {
        await client.RefreshAsync([]);
        var response = await (await client.ConnectionToController())
            .Send(Apis.ElectLeaders, new ElectLeadersRequest { Topics = null, TimeoutMs = TimeoutMs });
        if (response.Error != ErrorCode.None) throw new KafkaException(response.Error, "electing preferred leaders");
    }

    private static double Megabytes(ClusterProcess server)
    {
        using var process = Process.GetProcessById(server.Pid);
        return process.WorkingSet64 / 1e6;
    }

    private static async Task<double> SecondsOf(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalSeconds;
    }
}
