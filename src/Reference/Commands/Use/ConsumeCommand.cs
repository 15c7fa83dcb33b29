using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Protocol;
using Reference.Wire.Traces;

namespace Reference.Commands;

/// <summary>The command <c>consume</c> writes the records of a topic to standard output. It reads one partition, all
/// partitions, or its share as a member of a consumer group.</summary>
public static class ConsumeCommand
{
    private static readonly Option<string> Bootstrap = ClientCommands.BootstrapOption();
    private static readonly Option<string> Topic = new("--topic")
    {
        Description = "The name of the topic.",
        Required = true,
    };
    private static readonly Option<int?> Partition = new("--partition") { Description = "Read only this partition." };
    private static readonly Option<long?> Offset = new("--offset")
    {
        Description = "Start at this offset. This needs --partition.",
    };
    private static readonly Option<bool> Beginning = new("--from-beginning")
    {
        Description = "Start with the oldest record. Without this option, wait for new records. A group that has "
            + "committed an offset continues from this offset.",
    };
    private static readonly Option<long?> MaxMessages = new("--max-messages")
    {
        Description = "Stop after this number of records.",
    };
    private static readonly Option<bool> ToEnd = new("--exit-at-end")
    {
        Description = "Stop after the records that existed when the command started.",
    };
    private static readonly Option<bool> PrintKey = new("--print-key")
    {
        Description = "Write the key and a tab before the value.",
    };
    private static readonly Option<bool> PrintOffset = new("--print-offset")
    {
        Description = "Write the partition and the offset at the beginning of each line.",
    };
    private static readonly Option<string?> Group = new("--group")
    {
        Description = "Read as a member of this consumer group, and commit offsets.",
    };
    private static readonly Option<string[]> Property = new("--consumer-property")
    {
        Description = "With --group: the settings of the group member, as name=value. The names are "
            + string.Join(", ", GroupProperties.Names) + ".",
        AllowMultipleArgumentsPerToken = true,
    };
    private static readonly Option<int> Processing = new("--processing-time-ms")
    {
        Description = "With --group: wait this many milliseconds after each record, like a slow application.",
        DefaultValueFactory = _ => 0,
    };
    private static readonly Option<string?> Trace = new("--trace")
    {
        Description = "With --group: record the steps of the group member in this file, for the command replay.",
    };

    public static Command Make()
    {
        var command = new Command("consume",
            "Write the records of a topic to standard output. Example: consume --topic orders --from-beginning")
        {
            Bootstrap, Topic, Partition, Offset, Beginning, MaxMessages, ToEnd, PrintKey, PrintOffset, Group, Property,
            Processing, Trace,
        };
        command.SetAction((parsed, cancellation) => ClientCommands.WithCluster(parsed.GetValue(Bootstrap)!, cluster =>
            parsed.GetValue(Group) is { } group
                ? ConsumeInGroup(parsed, cluster, group, cancellation)
                : ConsumeWithoutGroup(parsed, cluster, cancellation)));
        return command;
    }

    private static async Task<int> ConsumeWithoutGroup(ParseResult parsed, ClusterClient cluster,
        CancellationToken cancellation)
    {
        var name = parsed.GetValue(Topic)!;
        if (parsed.GetValue(Offset) is not null && parsed.GetValue(Partition) is null)
            throw new UserError("--offset needs --partition");
        if (parsed.GetValue(Trace) is not null) throw new UserError("--trace needs --group");
        var admin = new AdminClient(cluster);
        var metadata = (await admin.MetadataAsync([name])).Topics[0];
        if (metadata.Error != ErrorCode.None) throw new KafkaException(metadata.Error, $"topic {name}");
        var consumer = new Consumer(cluster, new());
        var ends = new Dictionary<int, long>();
        var chosen = metadata.Partitions.Select(p => p.Index)
            .Where(i => parsed.GetValue(Partition) is not { } one || one == i);
        foreach (var index in chosen.Order())
        {
            ends[index] = await admin.OffsetAsync(name, index, -1);
            var start = parsed.GetValue(Offset)
                ?? (parsed.GetValue(Beginning) ? await admin.OffsetAsync(name, index, -2) : ends[index]);
            consumer.Assign(name, index, start);
        }
        if (ends.Count == 0)
            throw new UserError($"topic {name} has no partition {parsed.GetValue(Partition)}: its partitions are 0 to "
                + $"{metadata.Partitions.Length - 1}");
        await using var output = Output();
        long seen = 0;
        while (!cancellation.IsCancellationRequested)
        {
            if (parsed.GetValue(ToEnd) && ends.All(e => consumer.Positions[(name, e.Key)] >= e.Value)) break;
            foreach (var record in await consumer.PollAsync())
            {
                if (parsed.GetValue(ToEnd) && record.Offset >= ends[record.Partition]) continue;
                Write(parsed, output, record);
                if (++seen == parsed.GetValue(MaxMessages)) return 0;
            }
            await output.FlushAsync(CancellationToken.None);
        }
        return 0;
    }

    private static async Task<int> ConsumeInGroup(ParseResult parsed, ClusterClient cluster, string group,
        CancellationToken cancellation)
    {
        if (parsed.GetValue(Partition) is not null || parsed.GetValue(ToEnd))
            throw new UserError("--group can't be combined with --partition, --offset or --exit-at-end, because the "
                + "group assigns the partitions");
        var topic = parsed.GetValue(Topic)!;
        var metadata = (await new AdminClient(cluster).MetadataAsync([topic])).Topics[0];
        if (metadata.Error != ErrorCode.None) throw new KafkaException(metadata.Error, $"topic {topic}");
        var (membership, settings) =
            GroupProperties.Read(topic, parsed.GetValue(Property) ?? [], parsed.GetValue(Beginning));
        using var trace = parsed.GetValue(Trace) is { } path ? TraceWriter.Create(path) : null;
        await using var reader = new GroupReader(cluster, ClusterProbe.Client(parsed.GetValue(Bootstrap)!), group,
            membership, settings with { Trace = trace }, what => Screen.Error($"group {group}: {what}"));
        await using var output = Output();
        long seen = 0;
        while (!cancellation.IsCancellationRequested && seen != parsed.GetValue(MaxMessages))
        {
            foreach (var record in await reader.PollAsync())
            {
                Write(parsed, output, record);
                await output.FlushAsync(CancellationToken.None);
                if (parsed.GetValue(Processing) is > 0 and var ms) await Task.Delay(ms, CancellationToken.None);
                if (++seen == parsed.GetValue(MaxMessages) || cancellation.IsCancellationRequested) break;
            }
        }
        await reader.CloseAsync();
        return 0;
    }

    private static StreamWriter Output() => new(Console.OpenStandardOutput(), new UTF8Encoding(false), 1 << 16);

    private static void Write(ParseResult parsed, StreamWriter output, ConsumedRecord record)
    {
        if (parsed.GetValue(PrintOffset))
            output.Write(string.Create(CultureInfo.InvariantCulture, $"{record.Partition}\t{record.Offset}\t"));
        if (parsed.GetValue(PrintKey))
            output.Write($"{(record.Key is null ? "null" : Encoding.UTF8.GetString(record.Key))}\t");
        output.WriteLine(record.Value is null ? "null" : Encoding.UTF8.GetString(record.Value));
    }
}
