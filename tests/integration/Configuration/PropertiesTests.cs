using System.Text;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Configuration;

public sealed class PropertiesTests : IDisposable
{
    private const string Secret = "hunter2";

    private static readonly SettingTable Table = new(
    [
        Setting.Obeyed("size", "1", "A size."),
        Setting.Meaningless("io.threads", "one is enough") with { Form = SettingForm.Int() },
        Setting.Meaningless("ssl.*", "there is no TLS"),
        Setting.Protection("ssl.enable", "TLS", Setting.IsTrue),
    ]);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a=1", "a", "1")]
    [InlineData("  a \t: 1 ", "a", "1")]
    [InlineData("a 1", "a", "1")]
    [InlineData("a = = 1", "a", "= 1")]
    [InlineData("a=1\ra=2\r\n", "a", "2")]
    [InlineData("a=1,\\\r\n   2", "a", "1,2")]
    [InlineData("a=1\\\n# no comment", "a", "1# no comment")]
    [InlineData("# no continuation\\\na=1", "a", "1")]
    [InlineData("a=1\\\\\nb=2", "a", "1\\")]
    [InlineData("a=1\\\n\nb=2", "a", "1")]
    [InlineData("a=1\\", "a", "1")]
    [InlineData("a\\ b\\=c=h\\:1\\t\\u00fc\\q", "a b=c", "h:1\tüq")]
    [InlineData("a=\\u00\\\n  fc", "a", "ü")]
    [InlineData("a=1 # no comment", "a", "1 # no comment")]
    public void A_file_is_read_as_Java_reads_it(string text, string key, string value) =>
        Assert.Equal(value, Read(Encoding.Latin1.GetBytes(text)).Text(key, "missing"));

    [Theory]
    [InlineData("iso-8859-1", false)]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    public void Each_encoding_gives_the_text_that_the_operator_saw(string name, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] bytes = [.. hasMark ? encoding.Preamble : [], .. encoding.GetBytes("rack=grün\r\n")];
        Assert.Equal("grün", Read(bytes).Text("rack", "missing"));
    }

    [Theory]
    [InlineData(@"gr\u00fcn", "utf-8", @"gr\u00fcn")]       // an older release knew no escapes
    [InlineData("grün", "iso-8859-1", "gr\ufffdn")]         // and only UTF-8
    [InlineData("grün", "utf-8", "grÃ¼n")]                  // Java knows no UTF-8
    public void An_existing_folder_whose_name_came_from_another_decoding_of_the_setting_stays_in_use(
        string written, string encoding, string made)
    {
        var bytes = Encoding.GetEncoding(encoding).GetBytes($"dirs={_folder.At("a")}, {_folder.At(written)}");
        Assert.Equal([_folder.At("a"), _folder.At("grün")], Read(bytes).Folders("dirs"));

        Directory.CreateDirectory(_folder.At(made));
        var file = Read(bytes);
        Assert.Equal([_folder.At("a"), _folder.At(made)], file.Folders("dirs"));
        Assert.Contains(made, Assert.Single(file.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void All_faults_are_reported_at_once_with_their_lines()
    {
        var file = Properties.Parse("f", [@"dir=C:\users", "size=big", "io.threads=8 # cores", "ssl.enable=TRUE"]);

        var error = Assert.Throws<UserError>(() =>
            file.Gather(() => (file.Int("size", 1), file.Required("name", "a name"), file.Check(Table))));

        Assert.Equal(["f:1:", "f:2:", "f:", "f:3:", "f:4:"], error.Message.Split('\n').Select(l => l.Split(' ')[0]));
        Assert.Contains("A comment needs a line of its own", error.Message, StringComparison.Ordinal);
        Assert.Contains("it asks for TLS", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_without_meaning_share_one_warning_and_an_unknown_key_gets_the_nearest_name()
    {
        var file =
            Properties.Parse("f", ["sise=1", "io.threads=8", "ssl.store=x", "ssl.enable=False", "my.threads.n=1"]);

        Assert.Equal(["io.threads", "ssl.store"], file.Check(Table));
        Assert.Equal(
        [
            "f:1: unknown key sise: did you mean size?",
            "f:5: unknown key my.threads.n: it has no effect, and the nearest known key is io.threads",
            "f: this server ignores these keys: io.threads (one is enough); ssl.store (there is no TLS)",
        ], file.Warnings);
    }

    [Theory]
    [InlineData($"key.password: {Secret}")]
    [InlineData($"ssl.key.password-{Secret}")]
    [InlineData($"ssl.key.password\\={Secret}")]
    [InlineData($"key.password\\={Secret} x")]
    [InlineData($"key.password={Secret}\\u12")]
    [InlineData($"key.password=\n{Secret}")]
    [InlineData($"keystore.key=-----BEGIN PRIVATE KEY-----\nabc\n{Secret}==")]
    [InlineData($"jaas.config=Module required\n  user_{Secret}=\"{Secret}\";")]
    [InlineData($"size=1\\\nkey.password={Secret}")]
    [InlineData($"size=admin:{Secret}@host")]
    public void No_message_shows_a_secret(string text)
    {
        var file = Properties.Parse("f", [text]);

        var error = Record.Exception(() => file.Gather(() => (file.Int("size", 1), file.Check(Table))));

        var said = error?.Message + string.Concat(file.Warnings);
        Assert.NotEmpty(said);
        Assert.DoesNotContain(Secret, said, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_has_no_control_characters_of_the_file()
    {
        var error = Assert.Throws<UserError>(() => Properties.Parse("f", [@"size=a\u001b[2J\nb"]).Int("size", 1));
        Assert.StartsWith(@"f:1: size=a\u001b[2J\u000ab is refused", error.Message, StringComparison.Ordinal);
    }

    private Properties Read(byte[] bytes)
    {
        File.WriteAllBytes(_folder.At("file"), bytes);
        return Properties.ReadFile(_folder.At("file"));
    }
}
