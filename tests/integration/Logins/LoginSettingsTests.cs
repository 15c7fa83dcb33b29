using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Hosting;
using static Reference.Integration.Logins.LoginPort;

namespace Reference.Integration.Logins;

/// <summary>Tests the settings of SASL in a broker's file and in a client's.</summary>
public sealed class LoginSettingsTests
{
    private const string Plain = "sasl.enabled.mechanisms=PLAIN\n", Scram = "sasl.enabled.mechanisms=SCRAM-SHA-256\n";
    private const string Bearer = "sasl.enabled.mechanisms=OAUTHBEARER\n";
    private const string Between = "inter.broker.listener.name=SASL\n";
    private const string Users = Prefix + "plain.sasl.jaas.config=" + PlainModule;

    [Theory]
    [InlineData("", "sasl.enabled.mechanisms is missing: choose from PLAIN")]
    [InlineData("sasl.enabled.mechanisms=GSSAPI", "it must be a list of mechanisms from")]
    [InlineData("sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-1", "it must be a list of mechanisms from")]
    [InlineData(Plain, "offers PLAIN, but has no users")]
    [InlineData(Plain + Users + " username=a password=s3cret;", "offers PLAIN, but has no users")]
    [InlineData(Plain + Users + " user_a=\"s3cret\"", "server.properties:5: " + Prefix + "plain.sasl.jaas.config: exp")]
    [InlineData(Plain + Prefix + "plain.sasl.jaas.config=x.Ldap required user_a=s3cret;", "login module must be org.")]
    [InlineData(Scram + Prefix + "scram-sha-256.sasl.server.callback.handler.class=my.Vault", "load no Java classes")]
    [InlineData(Bearer, "Brokers take no unsigned tokens")]
    [InlineData(Bearer + "sasl.oauthbearer.jwks.endpoint.url=ldap://127.0.0.1/s3cret", "must begin with https://")]
    [InlineData(Scram + Between, "sasl.mechanism.inter.broker.protocol must be a mechanism of the listener SASL")]
    [InlineData(Scram + Between + "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256", "sasl.jaas.config is missing")]
    [InlineData(Plain + Between + "sasl.mechanism.inter.broker.protocol=PLAIN\n" + Users + " user_a=s3cret;",
        "lacks the option username")]
    [InlineData(Scram + Prefix + "connections.max.reauth.ms=soon", "connections.max.reauth.ms=soon is refused")]
    [InlineData(Scram + "java.security.auth.login.config=/no/such/file", "/no/such/file: can't be read")]
    public void An_incomplete_SASL_configuration_stops_the_start(string lines, string expected)
    {
        var error = Assert.Throws<UserError>(() => Read(lines));

        Assert.Contains(expected, error.Message);
        Assert.DoesNotContain("s3cret", error.Message);
    }

    [Fact, Trait("Setting", "java.security.auth.login.config"), Trait("Setting", "listener.name.*.sasl.jaas.config")]
    public void The_users_come_from_the_key_or_the_section_of_the_listener_or_the_general_one()
    {
        using var folder = new TemporaryFolder();
        var (file, general) = (folder.At("jaas"), $"KafkaServer {{ {PlainModule} user_general=s3cret; }};");

        File.WriteAllText(file, general);
        Assert.Equal("general", User());
        File.WriteAllText(file, $"{general} sasl.KafkaServer {{ x.Other required; {PlainModule} user_own=s3cret; }};");
        Assert.Equal("own", User());
        Assert.Equal("key", User(Users + " user_key=s3cret;"));

        string User(string line = "") => Assert.Single(
            Read(Plain, $"java.security.auth.login.config={file}", line).Logins.Listeners["SASL"].Passwords.Keys);
    }

    [Fact]
    public void Keys_without_an_effect_get_a_warning_and_no_secret_is_shown()
    {
        var settings = Read("sasl.enabled.mechanisms=GSSAPI,PLAIN", Users + " user_a=s3cret;",
            $"sasl.jaas.config={PlainModule} user_b=s3cret;", "sasl.oauthbearer.expected.issuer=x",
            "listener.name.plaintext.connections.max.reauth.ms=1", "connections.max.reauth.ms=5");

        Assert.Equal(
            "listener.name.plaintext.connections.max.reauth.ms sasl.jaas.config sasl.oauthbearer.expected.issuer",
            string.Join(' ', settings.IgnoredKeys));
        Assert.Contains(settings.Warnings, warning => warning.Contains("doesn't offer GSSAPI"));
        Assert.DoesNotContain("s3cret", $"{settings} {settings.Logins} {settings.Logins.Listeners["SASL"]} "
            + string.Concat(settings.Warnings) + string.Concat(settings.FileValues.Values));
    }

    [Theory]
    [InlineData("sasl.mechanism=plain\nsasl.jaas.config=M required username=alice password=\"pä$$,=alice\";")]
    [InlineData("sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=M required username=alice password=\"pä$$,=alice\";")]
    [InlineData("sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:FILE")]
    [InlineData("sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=URL\n"
        + "sasl.jaas.config=M required clientId=alice clientSecret=client-s3cret scope=kafka;")]
    public async Task Our_client_logs_in_with_the_settings_of_Java(string lines)
    {
        using var folder = new TemporaryFolder();
        using var port = await StartAsync();
        File.WriteAllText(folder.At("token"), port.Provider.Token("alice") + "\n");
        var text = lines.Replace("FILE", folder.At("token")).Replace("URL", port.Provider.UrlOf("t"));
        var login = SaslLogin.Read(TestSettings.Parse("", [text]).Find);

        using var first = await port.ConnectAsync(login);
        using var second = await port.ConnectAsync(login);

        Assert.Equal("User:alice", await WhoAmI(second));
        Assert.Equal(lines.Contains("URL") ? 1 : 0, port.Provider.Asked.Count(path => path == "/t"));
    }
}
