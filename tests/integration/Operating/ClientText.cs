using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Commands;
using Reference.Hosting;

namespace Reference.Integration.Operating;

/// <summary>Tests how the commands read and show text that others have written.</summary>
public sealed class ClientText
{
    [Fact]
    public void A_name_cannot_forge_a_line_of_a_log()
    {
        var line = new StringWriter { NewLine = "\n" };
        var entry = new LogEntry<string>(LogLevel.Warning, "port", default, "a\r\nb\u001b[0m\u009b\u2028\u202e grün",
            new IOException("c\u0007\nd"), (state, _) => state);
        new ServerLog().Write(entry, null, line);
        Assert.EndsWith(
            @" warn: port[0] a\r\nb\u001b[0m\u009b\u2028\u202e grün System.IO.IOException: c\u0007 d" + "\n",
            line.ToString());
    }

    [Fact]
    public void A_cell_of_a_table_stays_in_its_column() =>
        Assert.Equal(["g     n", @"a\nb  1"], Screen.Aligned(["g", "n"], [["a\nb", "1"]]));

    [Theory]
    [InlineData(1)]
    [InlineData(65_535)]
    [InlineData(200_000)]
    public async Task Lines_end_as_in_Java_wherever_a_read_ends(int length)
    {
        var first = new string('x', length);
        var reader = new LineReader(new MemoryStream(Encoding.ASCII.GetBytes($"{first}\r\n\na\rb\n{first}")));
        List<string> lines = [];
        while (await reader.ReadAsync() is { } line) lines.Add(Encoding.ASCII.GetString(line.Span));
        Assert.Equal([first, "", "a", "b", first], lines);
    }

    [Fact]
    public void An_address_can_have_a_listener_name_or_brackets() => Assert.Equal(
        [("a_b.c", 1), ("[::1]", 2)], ClusterProbe.ParseAddresses("PLAINTEXT://a_b.c:1, [::1]:2", "--x"));

    [Theory]
    [InlineData("host")]
    [InlineData("a b:1")]
    [InlineData("[::1:1")]
    [InlineData("host:65536")]
    [InlineData("SSL://host:1")]
    public void A_wrong_address_is_refused(string address) =>
        Assert.Throws<UserError>(() => ClusterProbe.ParseAddresses(address, "--x"));
}
