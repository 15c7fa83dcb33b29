using Reference.Hosting;
using Reference.Replication.Access;

namespace Reference.Broker.Settings;

/// <summary>The keys of <c>server.properties</c> that turn ACLs on.</summary>
internal static class AuthorizerKeys
{
    public const string ClassName = "kafka.security.authorizer.AclAuthorizer";
    public const string DefaultBuilder = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";

    private const string OldClassName = "kafka.security.auth.SimpleAclAuthorizer";
    private const string OfKRaft = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private const string Class = "authorizer.class.name", SuperUsers = "super.users";
    private const string AllowEveryone = "allow.everyone.if.no.acl.found";

    public static BrokerKey[] All() =>
    [
        Key(Class, "", s => s.Authorizer is null ? "" : ClassName,
            $"`{ClassName}` turns ACLs on, and so do `{OldClassName}` and, with `process.roles`, `{OfKRaft}`."),
        Key(SuperUsers, null, s => s.Authorizer is { } on ? string.Join(';', on.SuperUsers) : null,
            "The principals that may do everything, separated by `;`. Name the brokers' own principal here."),
        Key(AllowEveryone, "false", s => BrokerKey.Spell(s.Authorizer?.AllowEveryoneIfNoAclFound ?? false),
            "Whether a resource without any ACL is open to all, or only to super users."),
    ];

    /// <summary>Returns null if the file asks for no authorizer.</summary>
    public static AuthorizerSettings? Read(Properties p)
    {
        if (p.Find(Class) is not { } name)
        {
            foreach (var key in ((string[])[SuperUsers, AllowEveryone]).Where(key => p.Find(key) is not null))
                p.Warn(key, $"{key} has no effect without {Class}, so everybody may do everything");
            return null;
        }
        if (name is not (ClassName or OldClassName) && (name != OfKRaft || p.Find(NodeKeys.Roles) is null))
            p.Report(Class, $"{Class} asks for authorization by a Java class that this broker can't run: write "
                + $"{ClassName}, which keeps ACLs in the ensemble");
        if (p.Find("authorizer.zookeeper.url") is { } url && url != p.Find("zookeeper.connect"))
            p.Report("authorizer.zookeeper.url", "authorizer.zookeeper.url asks for the ACLs of another ensemble, but "
                + "brokers read them at zookeeper.connect: copy them there, and remove the key");
        if (p.Text("principal.builder.class", DefaultBuilder) != DefaultBuilder)
            p.Report("principal.builder.class", "principal.builder.class names a Java class, without which ACLs would "
                + "apply to other principals: use ssl.principal.mapping.rules, and remove the key");

        var users = p.Text(SuperUsers, "")
            .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (!users.All(AclEntry.IsPrincipal))
            p.Report(p.Invalid(SuperUsers, p.Text(SuperUsers, ""), "a list such as User:broker;User:admin"));
        if (users.Any(user => user.Contains(",User:", StringComparison.Ordinal)))
            p.Warn(SuperUsers, $"{SuperUsers} separates principals by ';', so a ',' is part of a name");
        return new([.. users], p.Bool(AllowEveryone, false));
    }

    private static BrokerKey Key(string name, string? otherwise, Func<BrokerSettings, string?> of, string meaning) =>
        new(Setting.Obeyed(name, otherwise, meaning), of, null);
}
