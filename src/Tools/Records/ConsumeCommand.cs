using System.CommandLine;
using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Protocol;
using Reference.Wire.Traces;

namespace Reference.Commands;

/// <summary>The command <c>consume</c> writes records to standard output. It reads one partition, all partitions, or
/// its share as a member of a consumer group. Its options are those of Kafka's <c>kafka-console-consumer</c>.</summary>
public static class ConsumeCommand
{
    private const string GroupId = "group.id", Reset = "auto.offset.reset", MaxAge = "metadata.max.age.ms";
    private const long NoLimit = -1;

    private static readonly Option<string> Bootstrap = ClientCommands.BootstrapOption();
    private static readonly Option<string?> Topic = Valued<string?>("--topic", "name", "The name of the topic.");
    private static readonly Option<string?> Include =
        Valued<string?>("--include", "pattern", "Instead of --topic: read all topics that match a regular expression.");
    private static readonly Option<string?> Whitelist = new("--whitelist") { Hidden = true };
    private static readonly Option<int?> Partition =
        GivenOptions.Number("--partition", "number", 0, "Read only this partition.");
    private static readonly Option<string?> Offset =
        Valued<string?>("--offset", "offset", "With --partition: start at a number, at earliest, or at latest.");
    private static readonly Option<bool> Beginning = new("--from-beginning")
    {
        Description = "Start with the oldest record instead of waiting for new ones. "
            + "A group that has committed an offset continues from this offset.",
    };
    private static readonly Option<long?> MaxMessages =
        GivenOptions.Number("--max-messages", "count", NoLimit, "Stop after this number of records.");
    private static readonly Option<long?> Timeout =
        GivenOptions.Number("--timeout-ms", "ms", NoLimit, "Stop when no record has arrived for this long.");
    private static readonly Option<bool> ToEnd =
        new("--exit-at-end") { Description = "Stop after the records that existed when the command started." };
    private static readonly Option<bool> PrintKey =
        new("--print-key") { Description = "Write the key and a tab before the value." };
    private static readonly Option<bool> PrintOffset =
        new("--print-offset") { Description = "Write the partition and the offset at the beginning of each line." };
    private static readonly Option<string[]> Property = Valued<string[]>("--property", "name=value",
        "How to write a record: print.timestamp, print.partition, print.offset, "
        + "print.headers, print.key, print.value, key.separator, line.separator, "
        + "headers.separator, null.literal, key.deserializer, value.deserializer "
        + "or headers.deserializer. You can repeat this option.");
    private static readonly Option<string?> FormatterConfig =
        Valued<string?>("--formatter-config", "file", "A file with such properties.");
    private static readonly Option<string?> Formatter =
        Valued<string?>("--formatter", "class", "Kafka's DefaultMessageFormatter, or NoOpMessageFormatter.");
    private static readonly Option<string?> KeyDeserializer =
        Valued<string?>("--key-deserializer", "class", "A deserializer of Kafka, such as LongDeserializer.");
    private static readonly Option<string?> ValueDeserializer =
        Valued<string?>("--value-deserializer", "class", "The same for values. The default keeps all bytes.");
    private static readonly Option<bool> SkipErrors =
        new("--skip-message-on-error") { Description = "Go on after a record that a deserializer can't read." };
    private static readonly Option<string?> Isolation = Valued<string?>("--isolation-level", "level",
        "read_committed waits for open transactions and skips aborted ones, and read_uncommitted doesn't. "
        + "The first is the default, except under Kafka's name.");
    private static readonly Option<string?> Group =
        Valued<string?>("--group", "name", "Read as a member of this consumer group, and commit offsets.");
    private static readonly Option<string[]> ConsumerProperty = new("--consumer-property")
    {
        Description = "A setting of Kafka's consumer. You can repeat this option.",
        HelpName = "name=value",
        AllowMultipleArgumentsPerToken = true,
    };
    private static readonly Option<string?> ConsumerConfig = new("--consumer.config", "--command-config")
    {
        Description = "A file with settings of Kafka's consumer, such as those for TLS and SASL.",
        HelpName = "file",
    };
    private static readonly Option<int?> Processing =
        GivenOptions.Number("--processing-time-ms", "ms", 0, "With a group: wait this long after each record.");
    private static readonly Option<string?> Trace =
        Valued<string?>("--trace", "file", "With a group: record the member's steps for the command replay.");
    private static readonly Option<bool> SystestEvents = new("--enable-systest-events") { Hidden = true };

    public static Command Make() => ClientCommands.Make("consume",
        "Write the records of a topic to standard output. Example: consume --topic orders --from-beginning",
        [
            Bootstrap, Topic, Include, Partition, Offset, Beginning, MaxMessages, Timeout, ToEnd, PrintKey, PrintOffset,
            Property, FormatterConfig, Formatter, KeyDeserializer, ValueDeserializer, SkipErrors, Isolation, Group,
            ConsumerProperty, ConsumerConfig, Processing, Trace, Whitelist, SystestEvents,
        ], RunAsync);

    private static Option<T> Valued<T>(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        var properties = ClientProperties.From(parsed, ConsumerConfig, ConsumerProperty);
        properties.Add(parsed, Isolation, "isolation.level");
        UnusedClientSettings.RefuseClasses(properties, "interceptor.classes");
        var target = properties.Target(parsed, Bootstrap);
        var (choice, format) = (ReadChoice(parsed, properties), ReadFormat(parsed));
        var read = GroupOf(parsed, properties) is { } group
            ? InGroup(parsed, properties, group, target.Connect)
            : WithoutGroup(parsed, properties);
        var adminMs = properties.Int("default.api.timeout.ms", 30_000, min: 1);
        var (maxRecords, timeoutMs) = (Limit(parsed, MaxMessages), Limit(parsed, Timeout));
        var creates = target.Tool is not null && properties.Bool("allow.auto.create.topics", true);
        // Kafka's tool waits for brokers and for its topic as long as for a record.
        int? contactMs = properties.Has("default.api.timeout.ms") ? adminMs
            : target.Tool is null ? null : (int)Math.Min(timeoutMs, int.MaxValue);
        properties.ReportUnread(UnusedClientSettings.Why);
        return await ClientCommands.WithCluster(target, async cluster =>
        {
            await target.FirstContactAsync(cluster, contactMs);
            using var stop = new StopSignal(untilStdinEnds: false);
            var output = new RecordOutput(format, maxRecords, timeoutMs, parsed.Has(SkipErrors), stop.Token);
            var job = new ConsumeJob(cluster, new(cluster, adminMs), choice, output);
            if (target.Tool is null || await job.AwaitTopicAsync(creates)) await read(cluster, job);
            var timeout = $"no record has arrived for {timeoutMs} ms";
            if (output.IsTimedOut && target.Tool is null) Screen.Error(timeout);
            else if (output.IsTimedOut) target.Tool!.Fail(KafkaTool.ExceptionOf(ErrorCode.RequestTimedOut), timeout);
            if (target.Tool is not null) Screen.Error($"Processed a total of {output.Count} messages");
            if (parsed.Has(SystestEvents)) Screen.Line("shutdown_complete");
            return output.HasFailed ? 1 : 0;
        });
    }

    private static long Limit(ParseResult parsed, Option<long?> option) =>
        parsed.GetValue(option) is { } limit and not NoLimit ? limit : long.MaxValue;

    private static TopicChoice ReadChoice(ParseResult parsed, ClientProperties properties)
    {
        const string ExcludeInternal = "exclude.internal.topics";
        parsed.NotWith(Include, "they mean the same", Whitelist);
        var include = parsed.Has(Whitelist) ? Whitelist : Include;
        var hasName = parsed.OneOf(Topic, include) == Topic;
        parsed.OnlyWith([Topic], Partition);
        if (hasName) properties.WithoutEffect("it needs --include", ExcludeInternal);
        if (parsed.Has(ToEnd) || parsed.Has(Partition))
            properties.WithoutEffect("these options look for no new topics or partitions", MaxAge);
        return new(hasName ? GivenOptions.Name(Topic.Name, parsed.GetValue(Topic)!) : null,
            hasName ? null : TopicPattern.Whole(include.Name, parsed.GetValue(include)!),
            properties.Bool(ExcludeInternal, true), properties.Long(MaxAge, 5_000));
    }

    private static RecordFormat? ReadFormat(ParseResult parsed)
    {
        var formatter = parsed.GetValue(Formatter);
        switch (formatter?.Replace("org.apache.kafka.tools.consumer.", "").Replace("kafka.tools.", ""))
        {
            case null or "DefaultMessageFormatter": break;
            case "NoOpMessageFormatter":
                parsed.NotWith(Formatter, "NoOpMessageFormatter writes nothing",
                    PrintKey, PrintOffset, Property, FormatterConfig, KeyDeserializer, ValueDeserializer);
                return null;
            default:
                throw new UserError($"--formatter {formatter}: this program can't load Java classes, and has only "
                    + "DefaultMessageFormatter and NoOpMessageFormatter. dump-log decodes __consumer_offsets");
        }
        var properties = ClientProperties.From(parsed, FormatterConfig, Property);
        properties.Add(parsed, PrintKey, RecordFormat.PrintKey);
        properties.Add(parsed, KeyDeserializer, RecordFormat.KeyDeserializer);
        properties.Add(parsed, ValueDeserializer, RecordFormat.ValueDeserializer);
        var format = new RecordFormat(properties, parsed.Has(PrintOffset), escapes: !Console.IsOutputRedirected);
        properties.ReportUnread(key => key.Contains(".deserializer.", StringComparison.Ordinal)
            ? "the deserializers have no settings, and text is UTF-8"
            : UnusedClientSettings.Why(key) is null ? null : "settings of the consumer need --consumer-property");
        return format;
    }

    private static string? GroupOf(ParseResult parsed, ClientProperties properties)
    {
        var (given, set) = (parsed.GetValue(Group), properties.Name(GroupId));
        if (given is not null && set is not null && given != set)
            throw properties.Invalid(GroupId, $"differs from --group {given}: leave out one of them");
        return (given ?? set) is "" ? throw new UserError("--group: the name of a group can't be empty")
            : given is null ? set : GivenOptions.Name(Group.Name, given);
    }

    private static Func<ClusterClient, ConsumeJob, Task> WithoutGroup(ParseResult parsed, ClientProperties properties)
    {
        if (parsed.Has(Offset) && !parsed.Has(Partition)) throw new UserError("--offset needs --partition");
        if (Array.Find<Option>([Trace, Processing], parsed.Has) is { } stray)
            throw new UserError($"{stray.Name} needs --group");
        parsed.NotWith(Offset, "both say where to start", Beginning);
        var reset = GroupProperties.ResetOf(properties, parsed.Has(Beginning));
        properties.WithoutEffect("it needs --group", [.. GroupProperties.Names, GroupProperties.Protocol]);
        var start = parsed.GetValue(Offset)?.ToLowerInvariant() switch
        {
            null => reset ?? throw properties.Invalid(Reset, "without a group, this needs --partition and --offset"),
            "earliest" => ConsumeJob.Earliest,
            "latest" => ConsumeJob.Latest,
            var text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                ? offset
                : throw new UserError($"--offset {text}: must be earliest, latest, or a number from 0 on"),
        };
        // Whoever names an offset wants to hear that it doesn't exist. Kafka's tool goes on elsewhere.
        var insists = start >= 0 && !properties.Has(Reset) && properties.Tool is null;
        var settings = GroupProperties.Fetching(properties, new(), insists ? null : reset);
        return (_, job) => job.ReadAsync(settings, parsed.GetValue(Partition), start, parsed.Has(ToEnd));
    }

    private static Func<ClusterClient, ConsumeJob, Task> InGroup(ParseResult parsed, ClientProperties properties,
        string group, Func<ClusterClient> connect)
    {
        if (parsed.Has(Partition) || parsed.Has(Offset) || parsed.Has(ToEnd))
            throw new UserError("--group can't be combined with --partition, --offset or --exit-at-end, because the "
                + "group assigns the partitions");
        if (parsed.GetValue(Trace) is "") throw new UserError("--trace: name a file");
        var (membership, settings) = GroupProperties.Read(properties, parsed.Has(Beginning));
        return async (cluster, job) =>
        {
            using var trace = parsed.GetValue(Trace) is { } path ? TraceWriter.Create(path) : null;
            await job.ReadAsync(
                member => new(cluster, connect(), group, member, settings with { Trace = trace },
                    what => Screen.Error(Printable.Of($"group {group}: {what}"))),
                membership, parsed.GetValue(Processing) ?? 0);
        };
    }
}
