namespace Reference.Integration.Operating;

public sealed class Misspellings
{
    [Theory]
    [InlineData("topic --list", "topics")]
    [InlineData("topics --creat --topic t", "--create")]
    [InlineData("consume --topic t --from-begining", "--from-beginning")]
    [InlineData("transactions --bootstrap-sever=localhost:1 list", "--bootstrap-server")]
    [InlineData("broker --config unused --overide a=b", "--override")]
    [InlineData("break ZAB-SYNK-9", "ZAB-SYNC-9")]
    [InlineData("zoo A111", "A11")]
    [InlineData("cluster --override sasl.enabled.mechanism=PLAIN", "sasl.enabled.mechanisms")]
    [InlineData("explore orcale-2", "oracle-2")]
    [InlineData("simulate --bug erly-ack", "early-ack")]
    [InlineData("cluster --override num.partitons=2", "num.partitions")]
    [Trait("Tier", "Full")]
    public async Task A_misspelt_word_gets_the_nearest_name(string command, string name) =>
        Assert.InRange((await Commanded.TryRun(command).Fails(2, $"Did you mean {name}?")).Length, 1, 240);
}
