using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.Kafka;
using Streamiz.Kafka.Net.SerDes;

namespace Reference.Integration.Transactions;

/// <summary>Programs that copy the topic NAME-in to NAME-out exactly once, and add "!" to each value. They exit at any
/// error from which their client doesn't recover, and when <see cref="ProducerWatchdog"/> finds it stuck.</summary>
internal static class Processors
{
    public const string Confluent = "confluent-processor", Streamiz = "streamiz-processor";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static int RunConfluent(string bootstrap, string name, string instance)
    {
        using var producer = ProducerWatchdog.Builder<string, string>(new ProducerConfig
        {
            BootstrapServers = bootstrap,
            TransactionalId = $"{name}-{instance}",
            ReconnectBackoffMaxMs = 500,
        }).Build();
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = name,
            GroupInstanceId = instance,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            HeartbeatIntervalMs = 500,
            ReconnectBackoffMaxMs = 500,
        }).Build();
        producer.InitTransactions(Patience);
        consumer.Subscribe($"{name}-in");
        try
        {
            while (true)
            {
                // A rebalance happens only inside Consume, so each transaction has the record of one call.
                var read = consumer.Consume();
                producer.BeginTransaction();
                producer.Produce($"{name}-out", new() { Key = read.Message.Key, Value = $"{read.Message.Value}!" });
                producer.SendOffsetsToTransaction(
                    [new(read.TopicPartition, read.Offset + 1)], consumer.ConsumerGroupMetadata, Patience);
                producer.CommitTransaction(Patience);
            }
        }
        catch (KafkaException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
    }

    public static async Task<int> RunStreamizAsync(string bootstrap, string name, string instance)
    {
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = name,
            ClientId = $"{name}-{instance}",
            BootstrapServers = bootstrap,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            CommitIntervalMs = 200,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 500,
            ReconnectBackoffMaxMs = 500,
            // Each start has a new transactional id, so only the timeout ends what a killed instance has left open.
            TransactionTimeoutMs = 5000,
            Logger = LoggerFactory.Create(log => log.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning)),
        };
        var builder = new StreamBuilder();
        builder.Stream<string, string>($"{name}-in").MapValues((value, _) => $"{value}!").To($"{name}-out");
        var clients = new DefaultKafkaClientSupplier(new(config), config, new WatchedClients());
        var stream = new KafkaStream(builder.Build(), config, clients);
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        stream.StateChanged += (_, state) =>
        {
            if (state == KafkaStream.State.ERROR || state == KafkaStream.State.NOT_RUNNING) failed.TrySetResult();
        };
        await stream.StartAsync();
        await failed.Task;
        return 1;
    }

    private sealed class WatchedClients : DefaultKafkaClientBuilder
    {
        public override ProducerBuilder<byte[], byte[]> GetProducerBuilder(ProducerConfig config) =>
            ProducerWatchdog.Builder<byte[], byte[]>(config);
    }
}
