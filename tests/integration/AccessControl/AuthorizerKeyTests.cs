using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Integration.AccessControl;

public sealed class AuthorizerKeyTests
{
    private const string On = $"authorizer.class.name={AuthorizerKeys.ClassName}";

    [Theory, InlineData(On), InlineData("authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer")]
    public void Both_class_names_turn_ACLs_on(string line)
    {
        var authorizer = Read(line, "super.users=User:a; User:CN=b,O=c;", "allow.everyone.if.no.acl.found=TRUE")
            .Authorizer!;

        Assert.Equal<string>(["User:a", "User:CN=b,O=c"], authorizer.SuperUsers);
        Assert.True(authorizer.AllowEveryoneIfNoAclFound);
    }

    [Theory]
    [InlineData("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")]
    [InlineData("super.users=admin"), InlineData("allow.everyone.if.no.acl.found=yes")]
    [InlineData("authorizer.zookeeper.url=127.0.0.1:2182"), InlineData("principal.builder.class=com.example.Builder")]
    public void A_key_that_would_change_who_may_do_what_stops_the_start(string line) =>
        Assert.Contains(line.Split('=')[0], Assert.Throws<UserError>(() => Read(On, line)).Message);

    [Fact]
    public void Super_users_without_an_authorizer_get_a_warning() =>
        Assert.Contains(Read("super.users=User:a").Warnings, line => line.Contains("everybody may do everything"));

    private static BrokerSettings Read(params string[] lines) => BrokerSettings.From(
        Properties.Parse("server.properties", ["zookeeper.connect=127.0.0.1:2181", "log.dirs=data", .. lines]));
}
