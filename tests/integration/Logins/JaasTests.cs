using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Integration.Hosting;

namespace Reference.Integration.Logins;

/// <summary>Tests that JAAS entries and files mean what they mean to Java.</summary>
public sealed class JaasTests
{
    private const string Sample = """
        /* the broker's users */
        KafkaServer {
            org.apache.kafka.common.security.plain.PlainLoginModule required
            username="admin" password="s3cret;//not a comment" // a comment
            user_admin='s3cret' "user_a b@c"="${pass}!";
            org.apache.kafka.common.security.scram.ScramLoginModule SUFFICIENT;
        };
        Client { a.DigestLoginModule required username=kafka password=s3cret-2; };
        """;

    private static readonly JavaOptions Options = new("-Xmx1g -Dpass=first\n-Dpass=s3cret-3");

    [Fact]
    public void A_file_has_sections_of_modules_with_options()
    {
        var file = JaasFile.Parse(Sample, "jaas.conf", Options);

        var server = file.Section("KafkaServer");
        Assert.Equal(["PlainLoginModule", "ScramLoginModule"], server.Select(entry => entry.ShortName));
        Assert.Equal("s3cret;//not a comment", server[0].Required("password"));
        Assert.Equal([new("a b@c", "s3cret-3!"), new("admin", "s3cret")], server[0].Users.ToArray());
        Assert.Equal("the login module of jaas.conf:8", $"{Assert.Single(file.Section("Client"))}");
        Assert.Empty(file.Section("Server"));
    }

    [Theory]
    [InlineData(@"""a\""b\\c""", "a\"b\\c"), InlineData(@"""\t\101\7\400\q""", "\tA\a 0q"), InlineData("\"\"", "")]
    [InlineData("pä.ß-1", "pä.ß-1"), InlineData("'\"'", "\""), InlineData("\"${x}\"", "${x}")]
    public void A_value_has_the_escapes_of_Java(string written, string value) =>
        Assert.Equal(value, JaasEntry.Parse($"M required password={written};", "key").Options["password"]);

    [Theory, Trait("Advisory", "CVE-2026-24308")]
    [InlineData("A { M required password=\"s3cret\" };", "f:1: expected an option")]
    [InlineData("A {\nM required\npassword=\"s3cret;\n};", "f:3: expected the closing quote")]
    [InlineData("A { M required password=s3cret s3cret; };", "expected = after the name of an option")]
    [InlineData("A { M password=\"s3cret\"; };", "expected the word required")]
    [InlineData("A { M required; }", "expected ; after the }")]
    [InlineData("A { };\nA { };", "f:2: an earlier section has this name")]
    [InlineData("A { M required password=\"${s3cret}\"; };", "a variable ${…} that no Java option")]
    public void An_error_names_the_line_and_shows_nothing_of_it(string text, string expected)
    {
        var error = Assert.Throws<UserError>(() => JaasFile.Parse(text, "f", JavaOptions.None));

        Assert.Contains(expected, error.Message);
        Assert.DoesNotContain("s3cret", error.Message);
    }

    [Theory, InlineData("="), InlineData("=="), InlineData("=file:"), InlineData("=file://")]
    public void A_Java_option_names_the_file_unless_a_setting_does(string sign)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("one"), "A { One required; };");
        File.WriteAllText(folder.At("other"), "A { Other required; };");
        var options = new JavaOptions($"-server -D{JaasFile.Key}{sign}{folder.At("one")}");
        var settings = TestSettings.Parse("", [$"{JaasFile.Key}={folder.At("other")}"]);

        Assert.Equal("One", JaasFile.Find(null, options)!.Section("A")[0].ShortName);
        Assert.Equal("Other", JaasFile.Find(settings, options)!.Section("A")[0].ShortName);
        Assert.Null(JaasFile.Find(null, JavaOptions.None));
    }

    [Fact]
    public void Damaged_text_gives_entries_or_an_error_without_secrets()
    {
        var (random, refused) = (new Random(31), 0);
        var sample = System.Text.Encoding.UTF8.GetBytes(Sample);

        for (var i = 0; i < 5000; i++)
        {
            var text = System.Text.Encoding.UTF8.GetString(Damage.Of(sample, random));
            var failure = i % 2 == 0
                ? Record.Exception(() => JaasFile.Parse(text, "f", Options))
                : Record.Exception(() => JaasEntry.Parse(text[(text.IndexOf('{') + 1)..], "f"));
            if (failure is null) continue;
            refused++;
            Assert.DoesNotContain("s3cret", Assert.IsType<UserError>(failure).Message);
        }

        Assert.InRange(refused, 1000, 4900);
    }
}
