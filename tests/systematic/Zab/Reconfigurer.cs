using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Reference.Zab.Reconfig;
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
    public void A_server_that_forgets_its_client_port_loses_it_when_a_later_line_has_none() =>
        Assert.Equal("COORD-INV-35", BrokenBy((zab, settings) => new ForgetsClientPort(zab, settings)));

    [Fact, Trait("Rule", "COORD-CONFIG-3")]
    public void A_leader_that_skips_the_check_of_addresses_gives_two_servers_the_same_port() =>
        Assert.Equal("COORD-INV-36", BrokenBy((zab, settings) => new TakesAnyAddress(zab, settings)));

    [Fact, Trait("Rule", "COORD-CONFIG-3")]
    public void A_leader_that_skips_the_check_of_TLS_adds_a_plaintext_port() =>
        Assert.Equal("COORD-INV-36", BrokenBy((zab, settings) => new IgnoresTls(zab, settings)));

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
