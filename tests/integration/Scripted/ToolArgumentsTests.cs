using Reference.Commands;
using Reference.Hosting;

namespace Reference.Integration.Scripted;

public sealed class ToolArgumentsTests
{
    [Theory]
    [InlineData("-create -topic=a=b --partitions 3", "--create --topic a=b --partitions 3")]
    [InlineData("--cre --partition 3 --replication=1", "--create --partitions 3 --replication-factor 1")]
    [InlineData("--config a=1 --config=b=2", "--config a=1 --config b=2")]
    [InlineData("--list true || exit 1", "--list")]
    [InlineData("--partitions -1 --topic @list -- --delete", "--partitions -1 --topic @list")]
    [InlineData("--delete --force --name t", "--delete --topic t")]
    [InlineData("--delete --forc --nam t", "--delete --topic t")]
    public void Options_may_be_abbreviated_or_use_one_dash_or_an_equals_sign_as_in_Kafka(string typed, string meant) =>
        Assert.Equal(meant.Split(' '), Translate(typed));

    [Theory]
    [InlineData("--lisst", "lisst is not a recognized option. Did you mean --list?")]
    [InlineData("--de", "de is ambiguous: write --describe or --delete or --delete-config")]
    [InlineData("--topic a --topic b", "Found multiple arguments for option topic")]
    [InlineData("--list --topic", "Option topic requires an argument")]
    [InlineData("--bootstrap-controller c:9093", "--bootstrap-controller is refused")]
    [InlineData("--config password=a -hunter2", "an argument that may be part of a secret is not")]
    public void An_invalid_option_is_named_in_the_error_unless_it_may_be_a_secret(string typed, string error) =>
        Assert.StartsWith(error, Assert.Throws<UserError>(() => Translate(typed)).Message);

    [Fact]
    public void An_option_with_an_optional_value_does_not_consume_the_next_option() => Assert.Equal(
        ["--state", "--type", "classic"],
        new ToolArguments(GroupsCommand.Make(), new KafkaTool().Renamed, ["-state", "-type", "classic"]).Translate());

    private static List<string> Translate(string typed) => new ToolArguments(ClientCommands.MakeTopics(),
        new Dictionary<string, string?> { ["force"] = null, ["name"] = "topic" }, typed.Split(' ')).Translate();
}
