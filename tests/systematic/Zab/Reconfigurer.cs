using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Reference.Zab.Reconfig;
using static Reference.Systematic.Zab.Given;
using Step = Reference.Kernel.Step<Reference.Zab.Reconfig.ReconfigState, Reference.Zab.Reconfig.ReconfigEffect>;

namespace Reference.Systematic.Zab;

/// <summary>Explores a server with its config file, with the correct rules and with each rule broken.</summary>
public class ReconfigurerTests
{
    [Fact, Trait("Rule", "COORD-INV-35"), Trait("Rule", "COORD-INV-36")]
    public void With_the_correct_rules_ports_and_config_files_follow_every_accepted_reconfig()
    {
        var result = Explore((zab, settings) => new(zab, settings));

        Assert.Null(result.Violation?.Broken);
        Assert.True(result.Fixpoint);
        Assert.All(ConfigFileWorld.Goals, goal => Assert.True(result.Reached[goal] > 0, goal));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-9")]
    public void A_server_that_trusts_the_version_of_its_config_file_misses_a_reconfig_after_its_data_is_wiped() =>
        Assert.Equal("COORD-INV-35", BrokenBy((zab, settings) => new TrustsEqualVersions(zab, settings)));

    [Fact, Trait("Rule", "ZAB-RECONF-10")]
    public void Without_the_check_at_startup_a_copied_data_folder_runs_at_the_address_of_the_original() =>
        Assert.Equal("COORD-INV-35", BrokenBy((zab, settings) => new StartsAnyCopy(zab, settings)));

    [Fact, Trait("Rule", "COORD-CONFIG-4")]
    public void A_server_that_forgets_its_client_port_loses_it_when_a_reconfig_omits_the_port() =>
        Assert.Equal("COORD-INV-35", BrokenBy((zab, settings) => new ForgetsClientPort(zab, settings)));

    [Fact, Trait("Rule", "COORD-CONFIG-3")]
    public void A_leader_that_skips_the_check_of_addresses_gives_two_servers_the_same_port() =>
        Assert.Equal("COORD-INV-36", BrokenBy((zab, settings) => new TakesAnyAddress(zab, settings)));

    [Fact, Trait("Rule", "COORD-CONFIG-3")]
    public void A_leader_that_skips_the_check_of_TLS_adds_a_plaintext_port() =>
        Assert.Equal("COORD-INV-36", BrokenBy((zab, settings) => new IgnoresTls(zab, settings)));

    /// <summary>A follower sees the joint configuration committed if a new leader has inherited it.</summary>
    [Fact, Trait("Rule", "ZAB-RECONF-9")]
    public void The_config_files_addresses_still_override_logged_ones_after_an_interrupted_reconfig_ends()
    {
        var rules = WithFile();
        var joint = MembersAt("logged") with { IsJoint = true, Former = [One, Two] };
        var state = rules.Take(rules.Initial, CommitOf(joint)).State;

        var effects = rules.Take(state, CommitOf(joint with { IsJoint = false, At = Z(2, 1) })).Effects;

        Assert.Empty(effects.OfType<WriteConfigFiles>());
        Assert.All(effects.OfType<KeepLinks>().Single().Contacts, line => Assert.Equal("file", line.Host));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-9")]
    public void A_leaving_voter_keeps_its_logged_address_if_the_config_file_is_outdated()
    {
        var (rules, logged) = (WithFile(), MembersAt("logged"));
        var leader = Established(Server(3)) with
        {
            Durable = new(1, 1, History.Of(logged.At, logged)),
            Committed = logged.At,
            Delivered = logged.At,
        };
        var request = new ReconfigRequested(leader, [], [2], null, -1);

        var decision = rules.Take(new ReconfigState(null, logged, FileWins: false), request).Effects.Single();
        var txn = new Payload(Given.Text.Bytes) { Members = Assert.IsType<ProposeChange>(decision).Wanted };

        var joint = rules.Zab.MembersOf(rules.Zab.Take(leader, new Proposed(txn)).State);
        Assert.True(joint.IsJoint);
        Assert.Equal("logged", joint.Addresses[Two]);
    }

    /// <summary>Returns three voters in version 1:1. Each address is only a host name.</summary>
    private static MemberConfig MembersAt(string host) => new([One, Two, Three])
    {
        Addresses = ImmutableSortedDictionary<NodeId, string>.Empty.Add(One, host).Add(Two, host).Add(Three, host),
        Version = Z(1, 1),
        At = Z(1, 1),
    };

    /// <summary>Returns the rules of server 3, whose config file has version 1:1 and the host "file".</summary>
    private static Reconfigurer WithFile()
    {
        var file = MembersAt("file");
        var zab = new PeerSettings(Three, file.Voters)
        {
            Addresses = file.Addresses,
            Version = file.Version,
        };
        return new(new Peer(zab), new ReconfigSettings([],
            a => new ServerLine($"server.{a.Key}", a.Key.Value, a.Value, a.Key.Value, IsObserver: false, null)));
    }

    private static ZabChanged CommitOf(MemberConfig members) => new(
        Peer.Recover(new(2, 2, History.Of(members.At, members))) with { Phase = Phase.Broadcast },
        IsServing: true, HasStoredFounders: true);

    private static string? BrokenBy(Func<Peer, ReconfigSettings, Reconfigurer> rules) =>
        Explore(rules).Violation?.Broken.Invariant;

    private static Exploration Explore(Func<Peer, ReconfigSettings, Reconfigurer> rules) => Explorer.Run(
        new WorldModel<ConfigFileWorld>(() => new(rules, requests: 2, faults: 1), 1), new(Workers: 1));

    private sealed class TrustsEqualVersions(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override bool IsDescribedByFile(ReconfigState s, MemberConfig members) =>
            members.Version == Zab.Settings.Version;
    }

    private sealed class StartsAnyCopy(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override Step OnFolderRead(ReconfigState s, Durable disk) => new(s, []);
    }

    private sealed class ForgetsClientPort(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override Step Obey(ReconfigState s, MemberConfig members, ServerLine own) =>
            base.Obey(s with { Client = null }, members, own);
    }

    private sealed class TakesAnyAddress(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override string? MistakeInAddresses(List<ServerLine> lines, List<ServerLine> before) => null;
    }

    private sealed class IgnoresTls(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override string? MistakeInTls(ReconfigRequested r, List<ServerLine> lines, List<ServerLine> before) =>
            null;
    }
}
