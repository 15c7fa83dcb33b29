using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Testing;

namespace Reference.Integration.Testing;

/// <summary>The clients with which tests use a <see cref="TestCluster"/>.</summary>
internal static class Users
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static IProducer<Null, string> Producer(
        this TestCluster cluster, ProducerConfig? config = null, string? bootstrap = null)
    {
        config ??= new();
        (config.BootstrapServers, config.Acks) = (bootstrap ?? cluster.BootstrapServers, Acks.All);
        config.MessageTimeoutMs = (int)Patience.TotalMilliseconds;
        return new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
    }

    public static ConsumerBuilder<Null, string> Consumer(this TestCluster cluster, int heartbeatMs = 100) =>
        new ConsumerBuilder<Null, string>(new ConsumerConfig(cluster.ClientSettings)
        {
            GroupId = "readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchWaitMaxMs = 20,
            FetchErrorBackoffMs = 20,
            HeartbeatIntervalMs = heartbeatMs,
            SessionTimeoutMs = 120_000,
        }).SetLogHandler((_, _) => { });

    public static Task SendAsync(this IProducer<Null, string> producer, string value) =>
        producer.ProduceAsync(new TopicPartition("orders", 0), new() { Value = value });

    public static async Task SendAsync(this TestCluster cluster, string value)
    {
        using var producer = cluster.Producer();
        await producer.SendAsync(value);
    }

    /// <summary>Reads partition 0 of the topic "orders" to its end.</summary>
    public static Task<List<string>> ReadAsync(this TestCluster cluster) => OnOwnThread(() =>
    {
        using var consumer = cluster.Consumer().Build();
        using var patience = new CancellationTokenSource(Patience);
        consumer.Assign(new TopicPartitionOffset("orders", 0, Offset.Beginning));
        List<string> values = [];
        while (consumer.Consume(patience.Token) is { IsPartitionEOF: false } record) values.Add(record.Message.Value);
        return values;
    });

    public static Task PollUntil(this IConsumer<Null, string> consumer, Func<bool> isDone) => OnOwnThread(() =>
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!isDone())
        {
            patience.Token.ThrowIfCancellationRequested();
            consumer.Consume(TimeSpan.FromMilliseconds(10));
        }
        return true;
    });

    public static async Task<ZooKeeperClient> ConnectAsync(this TestCluster cluster, int sessionMs = 30_000)
    {
        var client = new ZooKeeperClient(new() { Connect = cluster.ZooKeeper, SessionTimeoutMs = sessionMs },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync((long)Patience.TotalMilliseconds);
        return client;
    }

    public static Task<T> OnOwnThread<T>(Func<T> blocking) =>
        Task.Factory.StartNew(blocking, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
