using System.Text;
using CliWrap;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Replication.Groups;

namespace Reference.Integration.Operating;

/// <summary>Runs the commands that have the options of Kafka's tools.
/// Input and output are Latin-1, so that each character stands for one byte.</summary>
[Trait("Tier", "Nightly")]
public sealed class KafkaTools(OneBrokerFixture broker) : IClassFixture<OneBrokerFixture>
{
    [Fact]
    public async Task Topics_are_chosen_by_patterns_but_a_name_deletes_only_its_own_topic()
    {
        await Run("topics --create --topic a.b --replica-assignment 1,1");
        await Run("topics --create --topic a-b");
        await Run("topics --create --topic a-bc");
        Assert.Equal("a-b\na.b\n", await Run("topics --list --topic a.b"));
        Assert.Equal("deleted topic a.b\n", await Run("topics --delete --topic a.b"));
        Assert.Equal("", await Run("topics --delete --topic a.b --if-exists"));
        Assert.Equal("deleted topic a-b\ndeleted topic a-bc\n", await Run("topics --delete --topic a-.*"));
    }

    [Fact]
    public async Task A_topic_is_altered_only_if_all_its_settings_are_valid()
    {
        await Run("topics --create --topic set --config segment.ms=5000");
        Assert.Equal(1, (await TryRun("topics --alter --topic set --partitions 3 --config retention.ms=soon")).Code);
        await Run(
            "topics --alter --topic set --partitions 2 --config min.insync.replicas=2 --delete-config segment.ms");
        Assert.Equal("topic  setting\nset    min.insync.replicas=2\n",
            await Run("topics --describe --topic set --topics-with-overrides"));
        Assert.Matches(@"\nset +0 .*\nset +1 .*\n$",
            await Run("topics --describe --topic set --under-min-isr-partitions"));
        Assert.Equal("", await Run("topics --describe --topic set --at-min-isr-partitions --unavailable-partitions"));
    }

    [Fact]
    public async Task Settings_of_topics_and_brokers_are_changed_and_shown_with_their_sources()
    {
        await Run("topics --create --topic tuned --config segment.ms=5000");
        Assert.Equal("Completed updating config for topic tuned.\n", await Run(
            "configs --alter --topic tuned --add-config cleanup.policy=[compact,delete] --delete-config segment.ms"));
        Assert.Equal("Dynamic configs for topic tuned are:\n  cleanup.policy=compact,delete sensitive=false synonyms="
            + "{DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete, DEFAULT_CONFIG:log.cleanup.policy=delete}\n",
            await Run("configs --describe --entity-type topics --entity-name tuned"));
        Assert.Equal((1, "", "Invalid config(s): log.roll.ms\n"),
            await TryRun("configs --alter --broker 1 --delete-config log.roll.ms"));
    }

    [Fact]
    public async Task The_tools_for_partitions_report_each_one_as_Kafkas_do()
    {
        using var folder = new TemporaryFolder();
        var file = folder.At("offsets.json");
        File.WriteAllText(file,
            """{"partitions":[{"topic":"cut","partition":0,"offset":2},{"topic":"cut","partition":9,"offset":0}]}""");
        await Run("produce --topic cut", "a\nb\nc\n");

        Assert.EndsWith("partition: cut-0\tlow_watermark: 2\npartition: cut-9\terror: UnknownTopicOrPartition\n",
            await Run($"delete-records --offset-json-file {file}"));
        Assert.Equal("cut:0:2\n", await Run("get-offsets --topic-partitions cu.:-1,:99- --time -2"));
        Assert.Matches("""\[\{"partition":"cut-0","size":[1-9]\d+,"offsetLag":0,"isFuture":false}],"error":null""",
            await Run("log-dirs --describe --topic-list cut"));
        var elected = await TryRun($"leader-election --election-type preferred --path-to-json-file {file}");
        Assert.StartsWith("Valid replica already elected for partitions cut-0\nError completing", elected.Output);
        Assert.Equal(1, elected.Code);
    }

    [Fact]
    public async Task Bytes_that_are_not_text_arrive_unchanged()
    {
        var line = string.Concat(Enumerable.Range(0, 256).Where(b => b is not ('\n' or '\r')).Select(b => (char)b));
        var input = $"\u00ff\u00fe=\u00c3\n\u0080={line}\n";
        await Run("produce --topic bytes --key-separator = --compression-codec", input);
        Assert.Equal(input,
            await Run("consume --topic bytes --from-beginning --exit-at-end --print-key --property key.separator=="));
    }

    [Fact]
    public async Task Headers_keys_and_nulls_have_the_forms_of_the_console_tools()
    {
        var big = new string('x', 200);
        var sent = await TryRun("produce --topic full --property parse.key=true --property parse.headers=true "
            + "--property null.marker=-", $"a:{big},b:-\tk\tv\n-\t-\t-\nno separator\n-\tnever\tsent\n");
        Assert.Equal(1, sent.Code);
        Assert.Matches("line 3: it lacks the headers.delimiter.*\ndelivered 2\n", sent.Error);
        string[] columns = ["timestamp", "partition", "offset", "headers", "key"];
        var read = await Run("consume --include fu.. --from-beginning --timeout-ms 60000 --max-messages 2 "
            + string.Join(' ', columns.Select(p => $"--property print.{p}=true")));
        Assert.Matches($"^CreateTime:\\d+\tPartition:0\tOffset:0\ta:{big},b:null\tk\tv\n"
            + "CreateTime:\\d+\tPartition:0\tOffset:1\tNO_HEADERS\tnull\tnull\n$", read);
    }

    [Fact]
    public async Task A_group_commits_only_what_was_written_and_its_name_is_escaped()
    {
        const string Group = "g\u001b[2J\n\u202e[red]", Shown = @"g\u001b[2J\n\u202e[red]";
        await Run("produce --topic some", Operator.Lines(4));
        Assert.Equal("0\n1\n", await Run($"consume --topic some --from-beginning --max-messages 2 --group {Group}"));
        Assert.Equal("2\n", await Run($"consume --topic some --max-messages 1 --consumer-property group.id={Group}"));
        Assert.Contains($"{Shown}\n", await Run("groups --list"));
        var empty = await TryRun("groups --list --state empty");
        Assert.All([empty.Output, empty.Error], text => Assert.Contains(Shown, text));
        Assert.DoesNotContain(Shown, await Run("groups --list --state stable --type classic"));
        Assert.Matches("some +0 +Successful", await Run($"groups --delete-offsets --topic some --group {Group}"));
        Assert.DoesNotContain("some", await Run("groups --describe --all-groups"));
    }

    [Fact]
    public async Task A_group_whose_offset_is_not_in_the_log_goes_on_where_its_setting_says()
    {
        await Run("produce --topic short", "only\n");
        using var client = ClusterProbe.Client(broker.Bootstrap);
        await new AdminClient(client)
            .CommitOffsetsAsync("ahead", new Dictionary<TopicPartition, long> { [new("short", 0)] = 9 });
        var read = await TryRun("consume --topic short --group ahead --from-beginning --max-messages 1");
        Assert.Equal("only\n", read.Output);
        Assert.Contains("short-0 has no offset 9", read.Error);
    }

    [Fact]
    public async Task Each_key_of_a_file_is_obeyed_or_named_and_no_password_is_shown()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("p"), "max.request.size=100\nssl.key.password=hunter2\nlinger.sm=1\nacks=0\n");
        var sent = await TryRun($"produce --topic keys --acks 1 --producer.config {folder.At("p")}",
            $"short\n{new string('x', 100)}\n");
        Assert.Contains("delivered 1, failed 1 (first error: MessageTooLarge)", sent.Error);
        Assert.All(["ssl.key.password", "linger.sm", "acks"],
            key => Assert.Contains($"{key} has no effect", sent.Error));
        Assert.DoesNotContain("hunter2", sent.Error);

        File.WriteAllText(folder.At("f"), "print.key = TRUE \nline.separator=\\t\n");
        Assert.Equal("null\tshort\t",
            await Run($"consume --topic keys --from-beginning --exit-at-end --formatter-config {folder.At("f")}"));
    }

    [Theory]
    [InlineData("topics --list --config a=b", "--config works only with --create or --alter")]
    [InlineData("topics --alter --topic t --partitions 2 --replication-factor 2", "--replication-factor works only")]
    [InlineData("topics --create --topic t --partitions 1 --replica-assignment 1", "can't be combined")]
    [InlineData("topics --describe --topic-id x", "must be 22 characters")]
    [InlineData("topics --list --topic (", "regular expression")]
    [InlineData("produce --topic t --producer-property security.protocol=TLS", "must be one of PLAINTEXT")]
    [InlineData("produce --topic t --property parse.keys=true", "parse.keys: unknown setting")]
    [InlineData("produce --topic t --timeout soon", "--timeout soon: must be a whole number")]
    [InlineData("consume --topic t --group a --consumer-property group.id=b", "differs from --group")]
    [InlineData("consume --topic t --group a --offset 3", "can't be combined")]
    [InlineData("consume --topic t --value-deserializer my.Avro", "can't load Java classes")]
    [InlineData("groups --list --members", "--members works only with --describe")]
    [InlineData("groups --list --state happy", "must be some of Stable")]
    public async Task An_option_that_can_have_no_effect_is_refused_by_name(string command, string reason)
    {
        var (code, _, error) = await TryRun(command);
        Assert.Equal(2, code);
        Assert.Contains(reason, error);
    }

    private async Task<string> Run(string command, string input = "")
    {
        var (code, output, error) = await TryRun(command, input);
        Assert.True(code == 0, error);
        return output;
    }

    private async Task<(int Code, string Output, string Error)> TryRun(string command, string input = "")
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        var (output, error) = (new StringBuilder(), new StringBuilder());
        var result = await Cli.Wrap(ClusterProcess.OwnProgram)
            .WithArguments([.. command.Split(' '), "--bootstrap-server", broker.Bootstrap])
            .WithStandardInputPipe(PipeSource.FromBytes(Encoding.Latin1.GetBytes(input)))
            .WithStandardOutputPipe(PipeTarget.ToStringBuilder(output, Encoding.Latin1))
            .WithStandardErrorPipe(PipeTarget.ToStringBuilder(error))
            .WithValidation(CommandResultValidation.None).ExecuteAsync(timeout.Token);
        return (result.ExitCode, output.ToString(), error.ToString());
    }
}
