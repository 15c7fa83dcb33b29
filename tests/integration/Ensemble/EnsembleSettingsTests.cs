using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

public sealed class EnsembleSettingsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory]
    [InlineData("clientPort=2181", "127.0.0.1:2181", true)]
    [InlineData("clientPort=2181 clientPortAddress=localhost", "127.0.0.1:2181", false)]
    [InlineData("clientPort=2181 clientPortAddress=[::1]", "[::1]:2181", false)]
    [InlineData("clientPort=2181 clientPortAddress=::", "[::]:2181", false)]
    [InlineData("server.1=a:2888:3888;2181", "127.0.0.1:2181", true)]
    [InlineData("server.1=a:2888:3888;2181 clientPortAddress=0.0.0.0", "0.0.0.0:2181", false)]
    [InlineData("server.1=a:2888:3888:participant;0.0.0.0:2181 server.2=b:2888:3888;2182", "0.0.0.0:2181", false)]
    [InlineData("server.1=a:2888:3888;127.0.0.2:2181 clientPort=2181 clientPortAddress=::", "127.0.0.2:2181", false)]
    [InlineData("server.1=[::1]:2888:3888:PARTICIPANT;[::1]:2181", "[::1]:2181", false)]
    public void The_client_port_stays_on_loopback_only_without_an_address(string lines, string address, bool isTold)
    {
        var settings = Read("1", lines);

        Assert.Equal(address, $"{settings.ClientAddress}");
        Assert.Equal(isTold, settings.Warnings.Any(w => w.Contains("clientPortAddress=", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("server.1=a", "server.1")]
    [InlineData("server.1=a:0:3888", "server.1")]
    [InlineData("server.1=a:99999:3888", "server.1")]
    [InlineData("server.1=::1:2888:3888", "brackets")]
    [InlineData("server.1=[::1:2888:3888", "brackets")]
    [InlineData("server.1=a/b:2888:3888", "server.1")]
    [InlineData("server.1=a:2888:3888;x", "server.1")]
    [InlineData("server.x=a:2888:3888", "server.N")]
    [InlineData("server.1=a:1:2 server.01=b:1:2", "same server")]
    [InlineData("server.2=a:1:2 server.3=b:1:2", "isn't among the members")]
    [InlineData("server.1=a:1:2:observer", "every server is an observer")]
    [InlineData("peerType=watcher", "participant or observer")]
    [InlineData("server.1=a:1:2;2182", "clientPort differs")]
    [InlineData("server.1=a:1:2;127.0.0.2:2181 clientPortAddress=127.0.0.3", "clientPortAddress differs")]
    [InlineData("clientPortAddress=127.0.0.1:2181", "without a port")]
    [InlineData("minSessionTimeout=70000", "above maxSessionTimeout")]
    [InlineData("dynamicConfigFile=/no/such/file", "can't be read")]
    [InlineData("secureClientPort=2281", "TLS")]
    [InlineData("sslQuorum=TRUE", "TLS")]
    [InlineData("authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "SASL")]
    [InlineData("quorum.auth.enableSasl=true", "SASL")]
    [InlineData("group.1=1:2:3", "groups")]
    public void A_wrong_line_or_a_missing_protection_is_refused_by_name(string lines, string advice) =>
        Assert.Contains(advice, Assert.Throws<UserError>(() => Read("1", $"clientPort=2181 {lines}")).Message,
            StringComparison.Ordinal);

    [Fact]
    public void All_faults_are_reported_at_once()
    {
        var error = Assert.Throws<UserError>(() =>
            Read(null, "tickTime=soon server.1=a:1:2 server.2=b server.3=c:1:2 group.1=1"));

        Assert.Matches("^.*tickTime.*\n.*server.2.*\n.*myid.*\n.*clientPort.*\n.*groups.*$", error.Message);
    }

    [Fact]
    public void Values_that_stand_for_a_default_are_read_as_ZooKeeper_does()
    {
        var settings = Read(null, "clientPort=2181 minSessionTimeout=-1 maxSessionTimeout=-1 maxClientCnxns=-1 "
            + "autopurge.snapRetainCount=1 jute.maxbuffer=0x200000 sslQuorum=false peerType=participant");

        Assert.Equal((6000, 60_000, 0, 3, 2 << 20), (settings.MinSessionTimeout, settings.MaxSessionTimeout,
            settings.MaxClientCnxns, settings.SnapRetainCount, settings.JuteMaxBuffer));
    }

    [Fact]
    public void A_file_that_relies_on_a_shorter_default_tick_still_starts() =>
        Assert.Equal(5000, Read(null, "clientPort=2181 maxSessionTimeout=5000").MinSessionTimeout);

    [Fact]
    public void Observers_are_kept_apart_and_keys_without_meaning_are_named_in_one_warning()
    {
        var settings = Read("1", "clientPort=2181 server.1=a:1:2 server.2=[::2]:1:2|b:1:2 server.3=c:1:2:observer "
            + "tcpKeepAlive=true metricsProvider.httpPort=7000 maxClientCnxn=5 peerType=observer");

        Assert.Equal([("a", 1), ("::2", 1)], settings.Servers.Values);
        Assert.Equal([("c", 1)], settings.Observers.Values);
        Assert.Equal(
            "server.1=a:1:2:participant\nserver.2=[::2]:1:2:participant\nserver.3=c:1:2:observer\nversion=0",
            settings.Config);
        Assert.Equal(["metricsProvider.httpPort", "tcpKeepAlive"], settings.IgnoredKeys);
        Assert.All(["in spite of peerType", "only the first", "did you mean maxClientCnxns"],
            text => Assert.Single(settings.Warnings, w => w.Contains(text, StringComparison.Ordinal)));
    }

    [Fact]
    public void Server_lines_are_refused_in_the_main_config_if_there_is_a_dynamicConfigFile()
    {
        File.WriteAllText(_folder.At("servers"), "server.1=a:1:2;2181\ntickTime=5");

        var error = Assert.Throws<UserError>(() =>
            Read("1", $"server.2=b:1:2 dynamicConfigFile={_folder.At("servers")}"));

        Assert.Matches("server.2 can't stand beside .*\n.*servers:2: .*only server.N lines", error.Message);
    }

    [Theory]
    [InlineData("tickTime=107374183")]
    [InlineData("syncLimit=1073742")]
    public void A_setting_that_would_overflow_a_timeout_is_refused(string line)
    {
        var properties = TestSettings.Parse("zoo.cfg", ["dataDir=data", "clientPort=2181", line]);

        var error = Assert.Throws<UserError>(() => EnsembleSettings.From(properties, id: 1));

        Assert.Contains(line, error.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private EnsembleSettings Read(string? myId, string lines)
    {
        if (myId is not null) ConfiguredServer.WithId(_folder.Path, myId);
        return EnsembleSettings.From(TestSettings.Parse("zoo.cfg", [$"dataDir={_folder.Path}", .. lines.Split(' ')]));
    }
}
