using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Integration.Tls;

/// <summary>Tests that a user's regular expression means what it means in Java, or is refused. The names are those
/// that Kafka's mapping gives on Java 17.</summary>
[Trait("Rule", "SEC-TLS-7")]
public sealed class JavasPatterns
{
    [Theory]
    [InlineData("^CN=(?<name>[^,]*),OU=(ops|admin)$/$1/", "CN=alice,OU=admin", "alice")]
    [InlineData("(?<a>.)(.)(?<b>.)/${b}$2$1$0/", "xyz", "zyxxyz")]
    [InlineData(@"(?<a>.)(.)\1\k<a>/$2/", "xyxx", "y"), InlineData(@"(?<a>.)(.)\1/$2/", "xyy", null)]
    [InlineData(@"(.)/$10$2\$1/", "x", "x0$2$1"), InlineData("(.*)/<$1>/", "x", "<x><>")]
    [InlineData("a|ab/x/", "ab", "xb"), InlineData("(a)|b/<$1>/", "b", "<>")]
    [InlineData(@"\w+/x/", "jürgen", null), InlineData(@"\d/x/", "٣", null), InlineData(@"\s/x/", "\u00A0", null)]
    [InlineData(@"\W\D\S/x/", "ü٣\u00A0", "x"), InlineData(@"\h\v/x/", "\u00A0\n", "x")]
    [InlineData(@"a\b./x/", "aü", null), InlineData(@"a\b./x/", "a‿", "x")]
    [InlineData("a.b/x/", "a\rb", null), InlineData("a.b/x/", "a\u2028b", null), InlineData("(?s)a.b/x/", "a\rb", "x")]
    [InlineData("(?d)a.b/x/", "a\rb", "x"), InlineData(@"a$\r\n/x/", "a\r\n", "x")]
    [InlineData(@"(?m)a$\r^b/x/", "a\rb", "x"), InlineData(@"a\r$\n/x/", "a\r\n", null)]
    [InlineData("(.)(.*)$/$1/", "😀a", "😀"), InlineData("[^a]{2}/x/", "😀", null)]
    [InlineData(@"\x{1F600}+\0101\cJ/x/", "😀😀A\n", "x")]
    [InlineData(@"\p{Alpha}\p{Punct}\P{Lower}/x/", "a$é", "x"), InlineData(@"\pL\p{IsLu}/x/", "é𐐀", "x")]
    [InlineData("[[:alpha:]]+/x/", "pal:", "x"), InlineData(@"\Qa.(\E+\_/x/", "a.((_", "x")]
    [InlineData("a++a/x/", "aa", null), InlineData("([^,]*+),.*/$1/", "a,b", "a")]
    [InlineData("[a-z&&[^aeiou]]/x/", "b", "x"), InlineData("[a-z&&[^aeiou]]+/x/", "a]", null)]
    [InlineData("[a-z-[aeiou]]/x/", "a", "x"), InlineData("[^a[b]]/x/", "b", null), InlineData("[]a-]+/x/", "]-", "x")]
    [InlineData("(?i)cn=ü/x/", "CN=ü", "x"), InlineData("(?i)ü/x/", "Ü", null)]
    [InlineData("(?i)k/x/", "\u212A", null)]
    [InlineData("(a(?i)b|c)d/x/", "Cd", "x"), InlineData("(?i:[^a])/x/", "A", null)]
    [InlineData("CN=(.+?)(,OU=([^,]+))*$/$1@$3/", "CN=a,OU=b,OU=c", "a@c")]
    [InlineData("(.+)/$1/U", "straße ı", "STRASSE I"), InlineData("(.+)/$1/L", "İ ΣΟΦΟΣ", "i\u0307 σοφος")]
    public void A_rule_gives_the_name_that_it_gives_in_Kafka(string rule, string subject, string? name) =>
        Assert.Equal(name, PrincipalRules.Parse($"RULE:{rule}")!.NameOf(subject));

    [Theory]
    [InlineData("(?x)a b/x/", "(?x"), InlineData("(?iu)a/x/", "(?u"), InlineData("(?n)(a)/x/", "(?n")]
    [InlineData("(?'a'b)/x/", "(?'"), InlineData("(?#a)/x/", "(?#"), InlineData(@"\p{IsGreek}/x/", @"\p{IsGreek}")]
    [InlineData(@"\G/x/", @"\G"), InlineData("(?<a_b>c)/x/", "group's name"), InlineData("a{,2}/x/", "repetition")]
    [InlineData("(?<a>b)|(?<a>c)/x/", "two groups"), InlineData("(a*)*/$1/", "can be empty")]
    [InlineData("(?!(a))./$1/", "group 1"), InlineData("(a)/${b}/", "${b}"), InlineData("a/$1/", "$1")]
    [InlineData("(a)/$$/", "$$")]
    public void A_principal_mapping_pattern_that_would_match_differently_than_in_Java_is_refused(
        string rule, string named)
    {
        var file = Properties.Parse("f",
        [
            "zookeeper.connect=h:1", "listeners=SSL://h:1", "security.inter.broker.protocol=SSL", "log.dirs=data",
            $"ssl.principal.mapping.rules=RULE:{rule.Replace(@"\", @"\\")}",
        ]);

        var message = Assert.Throws<UserError>(() => BrokerSettings.From(file)).Message;

        Assert.Contains(named, message.Split("can't be used: ").ElementAtOrDefault(1));
    }

    [Fact]
    public void A_subject_that_cannot_be_upper_cased_as_in_Java_gets_no_principal_from_a_later_rule() =>
        Assert.Null(PrincipalRules.Parse("RULE:(.+)/$1/U,DEFAULT")!.NameOf("ﬁ"));
}
