using System.CommandLine;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The command <c>transactions</c>, with the options and tables of Kafka's tool
/// <c>kafka-transactions</c>.</summary>
internal sealed class TransactionsCommand
{
    private const int MinuteMs = 60_000, UsualMaxMinutes = 15;

    private readonly AdminOptions _cluster = new();
    private readonly Option<long?> _duration = GivenOptions.Number("--duration-filter", "ms", long.MinValue,
        "List only ids whose latest transaction began more than this long ago.");
    private readonly Option<string> _id =
        new("--transactional-id") { Description = "The transactional id.", HelpName = "id", Required = true };
    private readonly Option<string?> _topic =
        new("--topic") { Description = "The name of a topic.", HelpName = "name" };
    private readonly Option<int?> _partition = GivenOptions.Number("--partition", "number", 0, "A partition of it.");
    private readonly Option<int?> _broker =
        GivenOptions.Number("--broker-id", "id", 0, "Ask this broker about its replicas, instead of the leaders.");
    private readonly Option<int?> _maxMinutes = GivenOptions.Number("--max-transaction-timeout", "minutes", 0,
        $"Pass over transactions that were written to within this time (default: {UsualMaxMinutes}).");
    private readonly Option<long?> _startOffset =
        GivenOptions.Number("--start-offset", "offset", 0L, "The offset at which the transaction starts.");
    private readonly Option<long?> _producerId =
        GivenOptions.Number("--producer-id", "id", 0L, "Instead of --start-offset: the transaction's producer.");
    private readonly Option<short?> _producerEpoch =
        GivenOptions.Number("--producer-epoch", "epoch", (short)0, "With --producer-id: the producer's epoch.");
    private readonly Option<int?> _coordinatorEpoch =
        GivenOptions.Number("--coordinator-epoch", "epoch", -1, "With --producer-id: the coordinator's epoch.");

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public static Command Make() => new TransactionsCommand().Build();

    private Command Build()
    {
        var command = ClientCommands.Make("transactions",
            "Show transactions, and abort one that hangs. Example: transactions find-hanging --topic orders",
            _cluster.Options,
            _ => throw new UserError("name one of list, describe, describe-producers, find-hanging and abort"));
        foreach (var option in _cluster.Options) option.Recursive = true;
        Add("list", "List the transactional ids.", [_duration], _ => { }, ListAsync);
        Add("describe", "Show the latest transaction of an id.", [_id], CheckId, DescribeAsync);
        Add("describe-producers", "Show the producers that a partition remembers.", [_topic, _partition, _broker],
            NeedPartition, DescribeProducersAsync);
        Add("find-hanging", "Find open transactions that no coordinator will end, by topic or by broker.",
            [_topic, _partition, _broker, _maxMinutes], CheckSearch, FindHangingAsync);
        Add("abort", "Abort a hanging transaction in one partition.",
            [_topic, _partition, _startOffset, _producerId, _producerEpoch, _coordinatorEpoch], CheckAbort, AbortAsync);
        return command;

        void Add(string name, string description, Option[] options, Action<ParseResult> check,
            Func<ParseResult, AdminClient, Task> run)
        {
            var action = new Command(name, description);
            foreach (var option in options) action.Add(option);
            action.SetAction((parsed, _) =>
            {
                check(parsed);
                return _cluster.RunAsync(parsed, async (_, admin) =>
                {
                    await run(parsed, admin);
                    return ExitCodes.Success;
                });
            });
            command.Add(action);
        }
    }

    private void CheckId(ParseResult parsed)
    {
        if (GivenOptions.Name(_id.Name, parsed.GetValue(_id)!) is "") throw new UserError($"{_id.Name} can't be empty");
    }

    private void NeedPartition(ParseResult parsed)
    {
        if (!parsed.Has(_topic) || !parsed.Has(_partition)) throw new UserError("give both --topic and --partition");
    }

    private void CheckSearch(ParseResult parsed)
    {
        parsed.OnlyWith([_topic], _partition);
        if (!parsed.Has(_topic) && !parsed.Has(_broker))
            throw new UserError("say where to search, with --topic or --broker-id");
    }

    private void CheckAbort(ParseResult parsed)
    {
        NeedPartition(parsed);
        parsed.OnlyWith([_producerId], _producerEpoch, _coordinatorEpoch);
        if (parsed.OneOf(_startOffset, _producerId) == _producerId
            && !(parsed.Has(_producerEpoch) && parsed.Has(_coordinatorEpoch)))
            throw new UserError("--producer-id needs --producer-epoch and --coordinator-epoch");
    }

    private async Task ListAsync(ParseResult parsed, AdminClient admin)
    {
        var all = await admin.ListTransactionsAsync(new() { DurationFilter = parsed.GetValue(_duration) ?? -1 });
        Table(["TransactionalId", "Coordinator", "ProducerId", "TransactionState"],
            from one in all.OrderBy(one => one.Transaction.TransactionalId, StringComparer.Ordinal)
            let t = one.Transaction
            select new object[] { t.TransactionalId, one.Coordinator, t.ProducerId, t.State });
    }

    private async Task DescribeAsync(ParseResult parsed, AdminClient admin)
    {
        var id = parsed.GetValue(_id)!;
        var (coordinator, t) = await DescribeIfAnyAsync(admin, id)
            ?? throw new CommandFailure($"transactional id {Printable.Of(id)} doesn't exist");
        Table(
        [
            "CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
            "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions",
        ],
        [
            [
                coordinator, id, t.ProducerId, t.ProducerEpoch, t.State, t.TimeoutMs, OrNone(t.StartTimeMs),
                t.StartTimeMs < 0 ? "None" : NowMs - t.StartTimeMs, string.Join(',', PartitionsOf(t).Order()),
            ],
        ]);
    }

    /// <summary>The search for a coordinator creates the internal topic, and a mere question shouldn't.</summary>
    private static async Task<(int, DescribedTransaction)?> DescribeIfAnyAsync(AdminClient admin, string id) =>
        (await admin.MetadataAsync([InternalTopics.TransactionState])).Topics
            is [{ Error: ErrorCode.UnknownTopicOrPartition }]
            ? null
            : await admin.DescribeTransactionAsync(id);

    private async Task DescribeProducersAsync(ParseResult parsed, AdminClient admin) => Table(
        [
            "ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp",
            "CurrentTransactionStartOffset",
        ],
        (await ProducersAsync(parsed, admin)).Select(one => one.Producer).Select(p => new[]
        {
            p.ProducerId, p.ProducerEpoch, p.CoordinatorEpoch, p.LastSequence, p.LastTimestamp,
            OrNone(p.CurrentTxnStartOffset),
        }));

    private async Task FindHangingAsync(ParseResult parsed, AdminClient admin)
    {
        var before = NowMs - ((long)(parsed.GetValue(_maxMinutes) ?? UsualMaxMinutes) * MinuteMs);
        var old = (await ProducersAsync(parsed, admin))
            .Where(one => one.Producer.CurrentTxnStartOffset >= 0 && one.Producer.LastTimestamp < before).ToList();
        var coordinated = await CoordinatedAsync(admin, [.. old.Select(one => one.Producer.ProducerId).Distinct()]);
        old.RemoveAll(one => coordinated.ContainsKey((one.Producer.ProducerId, one.Partition)));
        // A transaction that has just ended is unknown to its coordinator too, so look at the partitions again.
        var again = await admin.DescribeProducersAsync(
            old.Select(o => o.Partition).Distinct(), parsed.GetValue(_broker));
        Table(
            [
                "Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset", "LastTimestamp",
                "Duration(min)",
            ],
            from one in old
            let p = one.Producer
            where again[one.Partition].Any(now => now.CurrentTxnStartOffset == p.CurrentTxnStartOffset)
            select new object[]
            {
                one.Partition.Topic, one.Partition.Partition, p.ProducerId, p.ProducerEpoch, p.CoordinatorEpoch,
                p.CurrentTxnStartOffset, p.LastTimestamp, (NowMs - p.LastTimestamp) / MinuteMs,
            });
    }

    private async Task AbortAsync(ParseResult parsed, AdminClient admin)
    {
        var (offset, id) = (parsed.GetValue(_startOffset), parsed.GetValue(_producerId));
        var (partition, open) = (await ProducersAsync(parsed, admin)).FirstOrDefault(one =>
            one.Producer.CurrentTxnStartOffset is >= 0 and var start
            && (start == offset || one.Producer.ProducerId == id));
        if (open is null)
            throw new CommandFailure($"{parsed.GetValue(_topic)}-{parsed.GetValue(_partition)} has no open "
                + $"transaction {(id is null ? $"that starts at offset {offset}" : $"of producer {id}")}: "
                + "describe-producers shows the open ones");
        var coordinated = await CoordinatedAsync(admin, [open.ProducerId]);
        if (coordinated.GetValueOrDefault((open.ProducerId, partition)) is { } name)
            throw new CommandFailure($"this transaction doesn't hang: it belongs to {Printable.Of(name)}, which could "
                + "still commit its other records. It ends at its timeout, or when that producer restarts");
        // A partition that has no marker of this producer yet shows −1, and accepts every coordinator.
        await admin.AbortTransactionAsync(partition, open.ProducerId,
            parsed.GetValue(_producerEpoch) ?? (short)open.ProducerEpoch,
            Math.Max(0, parsed.GetValue(_coordinatorEpoch) ?? open.CoordinatorEpoch));
        Screen.Line($"aborted the transaction of producer {open.ProducerId} at offset {open.CurrentTxnStartOffset} of "
            + Printable.Of($"{partition}"));
    }

    /// <summary>Returns the producers of the partitions that the options name, in their order.</summary>
    private async Task<List<(TopicPartition Partition, ActiveProducer Producer)>> ProducersAsync(ParseResult parsed,
        AdminClient admin)
    {
        var (name, index, broker) = (parsed.GetValue(_topic), parsed.GetValue(_partition), parsed.GetValue(_broker));
        var metadata = await admin.MetadataAsync(name is null ? null : [GivenOptions.Name(_topic.Name, name)]);
        if (name is not null && metadata.Topics is [{ Error: not ErrorCode.None } wrong])
            throw new KafkaException(wrong.Error, $"topic {name}");
        if (index >= metadata.Topics.FirstOrDefault()?.Partitions.Length)
            throw new CommandFailure($"topic {name} has no partition {index}: "
                + $"its partitions are 0 to {metadata.Topics[0].Partitions.Length - 1}");
        if (broker is not null && metadata.Brokers.All(b => b.NodeId != broker))
            throw new CommandFailure($"broker {broker} isn't running");
        TopicPartition[] partitions =
        [
            .. from topic in metadata.Topics
               from p in topic.Partitions
               where (index ?? p.Index) == p.Index && (broker is null || p.Replicas.Contains(broker.Value))
               select new TopicPartition(topic.Name, p.Index),
        ];
        if (index is not null && partitions.Length == 0)
            throw new CommandFailure($"broker {broker} has no replica of {name}-{index}");
        return
        [
            .. from one in (await admin.DescribeProducersAsync(partitions, broker)).OrderBy(one => one.Key)
               from producer in one.Value.OrderBy(p => p.ProducerId)
               select (one.Key, producer),
        ];
    }

    /// <summary>Returns the partitions to which a coordinator will still write a marker of one of these producers, each
    /// with the transactional id.</summary>
    private static async Task<Dictionary<(long, TopicPartition), string>> CoordinatedAsync(AdminClient admin,
        long[] producers)
    {
        Dictionary<(long, TopicPartition), string> coordinated = [];
        if (producers.Length == 0) return coordinated;
        foreach (var (_, listed) in await admin.ListTransactionsAsync(new() { ProducerIdFilters = producers }))
            if (await admin.DescribeTransactionAsync(listed.TransactionalId) is { Transaction: var described })
                foreach (var partition in PartitionsOf(described))
                    coordinated[(listed.ProducerId, partition)] = listed.TransactionalId;
        return coordinated;
    }

    private static IEnumerable<TopicPartition> PartitionsOf(DescribedTransaction transaction) =>
        transaction.Topics.SelectMany(t => t.Partitions, (t, index) => new TopicPartition(t.Name, index));

    private static object OrNone(long number) => number < 0 ? "None" : number;

    /// <summary>Ends each cell with a tab, because scripts for Kafka's tool split there.</summary>
    private static void Table(string[] headings, IEnumerable<object[]> rows)
    {
        string[][] all = [headings, .. rows.Select(row => Array.ConvertAll(row, cell => Printable.Of($"{cell}")))];
        int[] widths = [.. headings.Select((_, column) => all.Max(row => row[column].Length))];
        foreach (var row in all)
            Console.Out.WriteLine(string.Concat(row.Select((cell, column) => cell.PadRight(widths[column]) + '\t')));
    }
}
