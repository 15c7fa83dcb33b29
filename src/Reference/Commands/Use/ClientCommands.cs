using System.CommandLine;
using System.Globalization;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The commands <c>topics</c> and <c>produce</c>, with the options of Kafka's own tools.</summary>
public static class ClientCommands
{
    internal static Option<string> BootstrapOption() => new("--bootstrap-server")
    {
        Description = "The addresses of some brokers: host:port,host:port.",
        DefaultValueFactory = _ => "127.0.0.1:19092",
    };

    internal static Option<string> AcksOption() => new Option<string>("--acks")
    {
        Description = "Which replicas to wait for: 0 for none, 1 for the leader, or all for all in-sync replicas.",
        DefaultValueFactory = _ => "all",
    }.AcceptOnlyFromAmong("0", "1", "all", "-1");

    internal static short AcksOf(string text) =>
        text == "all" ? (short)-1 : short.Parse(text, CultureInfo.InvariantCulture);

    internal static Option<string> CodecOption(string name) => new Option<string>(name)
    {
        Description = "The compression: none, gzip, snappy, lz4 or zstd.",
        DefaultValueFactory = _ => "none",
    }.AcceptOnlyFromAmong("none", "gzip", "snappy", "lz4", "zstd");

    public static Command MakeTopics()
    {
        var bootstrap = BootstrapOption();
        var create = new Option<bool>("--create") { Description = "Create a topic." };
        var list = new Option<bool>("--list") { Description = "List the topics." };
        var describe = new Option<bool>("--describe")
        {
            Description = "Show the partitions with their leaders, replicas and in-sync replicas.",
        };
        var alter = new Option<bool>("--alter")
        {
            Description = "Add partitions to a topic. --partitions is the new total number.",
        };
        var delete = new Option<bool>("--delete") { Description = "Delete a topic." };
        var topic = new Option<string?>("--topic") { Description = "The name of the topic." };
        var partitions = new Option<int?>("--partitions") { Description = "The number of partitions." };
        var factor = new Option<short?>("--replication-factor")
        {
            Description = "The number of replicas of each partition.",
        };
        var config = new Option<string[]>("--config")
        {
            Description = "A setting of the new topic: name=value. You can repeat this option.",
        };
        var ifNotExists = new Option<bool>("--if-not-exists")
        {
            Description = "With --create: do nothing if the topic already exists.",
        };
        var command = new Command("topics",
            "Create, list, describe, extend and delete topics. Example: topics --create --topic orders --partitions 3")
        {
            bootstrap, create, list, describe, alter, delete, topic, partitions, factor, config, ifNotExists,
        };
        command.SetAction((parsed, _) => WithCluster(parsed.GetValue(bootstrap)!, async cluster =>
        {
            var admin = new AdminClient(cluster);
            var name = parsed.GetValue(topic);
            switch (parsed.GetValue(create), parsed.GetValue(list), parsed.GetValue(describe), parsed.GetValue(alter),
                parsed.GetValue(delete))
            {
                case (true, false, false, false, false):
                    var wanted = new CreatableTopic
                    {
                        Name = Required(name),
                        PartitionCount = parsed.GetValue(partitions) ?? -1,
                        ReplicationFactor = parsed.GetValue(factor) ?? -1,
                        Configs = [.. (parsed.GetValue(config) ?? []).Select(Setting)],
                    };
                    var created = (await admin.CreateTopicsAsync(wanted))[0];
                    if (created.Error == ErrorCode.TopicAlreadyExists && parsed.GetValue(ifNotExists)) return 0;
                    return Report(created.Error, created.ErrorMessage, $"created topic {created.Name}");
                case (false, true, false, false, false):
                    var topics = (await admin.MetadataAsync()).Topics;
                    foreach (var each in topics.OrderBy(t => t.Name, StringComparer.Ordinal)) Screen.Line(each.Name);
                    return 0;
                case (false, false, true, false, false):
                    return Describe(await admin.MetadataAsync(name is null ? null : [name]));
                case (false, false, false, true, false):
                    var count = parsed.GetValue(partitions)
                        ?? throw new UserError("--alter needs --partitions with the new number of partitions");
                    var growth = new CreatePartitionsTopic { Name = Required(name), Count = count };
                    var grown = (await admin.CreatePartitionsAsync(growth))[0];
                    return Report(grown.Error, grown.ErrorMessage, $"topic {grown.Name} has {count} partitions");
                case (false, false, false, false, true):
                    var deleted = (await admin.DeleteTopicsAsync(Required(name)))[0];
                    return Report(deleted.Error, null, $"deleted topic {deleted.Name}");
                default:
                    throw new UserError("give exactly one of --create, --list, --describe, --alter and --delete");
            }
        }));
        return command;
    }

    public static Command MakeProduce()
    {
        var bootstrap = BootstrapOption();
        var topic = new Option<string>("--topic") { Description = "The name of the topic.", Required = true };
        var separator = new Option<string?>("--key-separator")
        {
            Description = "The text between key and value in a line. Without this option, records have no key.",
        };
        var (acks, codec) = (AcksOption(), CodecOption("--compression-codec"));
        var idempotence = new Option<bool?>("--enable-idempotence")
        {
            Description = "Make sure that no record is stored twice. This needs --acks all, and is then the default.",
        };
        var command = new Command("produce",
            "Send each line of standard input as a record. Example: produce --topic orders < orders.txt")
        {
            bootstrap, topic, separator, acks, codec, idempotence,
        };
        command.SetAction((parsed, cancellation) => WithCluster(parsed.GetValue(bootstrap)!, async cluster =>
        {
            var all = parsed.GetValue(acks) is "all" or "-1";
            if (!all && parsed.GetValue(idempotence) == true)
                throw new UserError($"--enable-idempotence needs --acks all, not {parsed.GetValue(acks)}");
            var settings = new ProducerSettings
            {
                Acks = AcksOf(parsed.GetValue(acks)!),
                Idempotent = parsed.GetValue(idempotence) ?? all,
                LingerMs = 5,
                Compression = Enum.Parse<Compression>(parsed.GetValue(codec)!, ignoreCase: true),
            };
            using var producer = new Producer(cluster, settings);
            long delivered = 0, failed = 0;
            var firstError = ErrorCode.None;
            using var input = new StreamReader(Console.OpenStandardInput());
            while (await input.ReadLineAsync(cancellation) is { } line)
            {
                var at = parsed.GetValue(separator) is { } mark ? line.IndexOf(mark, StringComparison.Ordinal) : -1;
                var key = at >= 0 ? Encoding.UTF8.GetBytes(line[..at]) : null;
                var value = Encoding.UTF8.GetBytes(at >= 0 ? line[(at + parsed.GetValue(separator)!.Length)..] : line);
                await producer.PostAsync(parsed.GetValue(topic)!, key, value, delivery =>
                {
                    if (delivery.Error == ErrorCode.None) Interlocked.Increment(ref delivered);
                    else if (Interlocked.Increment(ref failed) == 1) firstError = delivery.Error;
                });
            }
            await producer.FlushAsync();
            var failures = failed > 0 ? $", failed {failed} (first error: {firstError})" : "";
            Screen.Error($"delivered {delivered}{failures}");
            return failed == 0 ? 0 : 1;
        }));
        return command;
    }

    /// <summary>Runs a command with a Kafka client. If the cluster refuses a request, prints the reason in one line and
    /// returns exit code 1.</summary>
    internal static async Task<int> WithCluster(string bootstrap, Func<ClusterClient, Task<int>> run)
    {
        using var cluster = ClusterProbe.Client(bootstrap);
        try
        {
            return await run(cluster);
        }
        catch (KafkaException e)
        {
            Screen.Error(e.Message);
            return 1;
        }
        catch (IOException e)
        {
            Screen.Error(
                $"{e.Message}. Check that the cluster is running, and that --bootstrap-server {bootstrap} is right");
            return 1;
        }
        catch (OperationCanceledException)
        {
            return 1;
        }
    }

    private static int Describe(MetadataResponse metadata)
    {
        var wrong = metadata.Topics.FirstOrDefault(t => t.Error != ErrorCode.None);
        if (wrong is not null) return Report(wrong.Error, $"topic {wrong.Name}", "");
        var rows =
            from topic in metadata.Topics.OrderBy(t => t.Name, StringComparer.Ordinal)
            from partition in topic.Partitions.OrderBy(p => p.Index)
            select new[]
            {
                topic.Name, $"{partition.Index}", partition.LeaderId < 0 ? "none" : $"{partition.LeaderId}",
                $"{partition.LeaderEpoch}", string.Join(',', partition.Replicas), string.Join(',', partition.Isr),
            };
        Screen.Table(["topic", "partition", "leader", "epoch", "replicas", "isr"], [.. rows]);
        return 0;
    }

    private static int Report(ErrorCode error, string? message, string success)
    {
        if (error == ErrorCode.None) Screen.Line(success);
        else Screen.Error($"{error}{(string.IsNullOrEmpty(message) ? "" : $": {message}")}");
        return error == ErrorCode.None ? 0 : 1;
    }

    private static string Required(string? topic) => topic ?? throw new UserError("--topic is missing: name the topic");

    private static TopicSetting Setting(string assignment)
    {
        var at = assignment.IndexOf('=', StringComparison.Ordinal);
        return at > 0
            ? new() { Name = assignment[..at], Value = assignment[(at + 1)..] }
            : throw new UserError($"--config {assignment}: must be name=value");
    }
}
