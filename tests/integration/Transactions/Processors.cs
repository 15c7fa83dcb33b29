using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;

namespace Reference.Integration.Transactions;

/// <summary>Programs that copy the topic NAME-in to NAME-out exactly once, and add "!" to each value. They exit at any
/// error from which their client doesn't recover.</summary>
internal static class Processors
{
    public const string Confluent = "confluent-processor", Streamiz = "streamiz-processor";

    private const int StuckMs = 5000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static int RunConfluent(string bootstrap, string name, string instance)
    {
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig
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
                // If the group's coordinator has just died, librdkafka 2.16 can wait in SendOffsetsToTransaction beyond
                // its timeout, without sending any request.
                using var watchdog =
                    new Timer(_ => Process.GetCurrentProcess().Kill(), null, StuckMs, Timeout.Infinite);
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
        var stream = new KafkaStream(builder.Build(), config);
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        stream.StateChanged += (_, state) =>
        {
            if (state == KafkaStream.State.ERROR || state == KafkaStream.State.NOT_RUNNING) failed.TrySetResult();
        };
        await stream.StartAsync();
        await failed.Task;
        return 1;
    }
}
