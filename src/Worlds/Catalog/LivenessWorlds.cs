using Reference.Coordination;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Services;
using Reference.Zab;

namespace Reference.Worlds.Catalog;

/// <summary>Creates simulations that check whether servers recover from faults, and whether they react in
/// time.</summary>
public static class LivenessWorlds
{
    /// <summary>Creates the simulation <c>heal</c>. Whenever the faults stop, all servers must soon serve clients under
    /// one leader.</summary>
    /// <remarks>The servers begin with different histories. The server with the greatest id has missed an epoch, and
    /// has transactions that the other servers don't have.</remarks>
    public static HealWorld Heal(Func<PeerSettings, Peer>? rules = null, int servers = 3, int schedules = 4,
        ImmutableArray<string> invariants = default)
    {
        var disks = Enumerable.Range(1, servers)
            .Select(server => server == servers ? EnsembleWorlds.Disk(1, 3) : EnsembleWorlds.Disk(2, 1));
        var setup = new ZabSetup(
            servers, Crashes: 3, Breaks: 3, Proposals: 5, Snapshots: 2, rules ?? (settings => new Peer(settings)))
        {
            Disks = [.. disks],
            Invariants = invariants.IsDefault ? [] : invariants,
        };
        return new(ZabWorld.Start(setup), schedules);
    }

    /// <summary>Creates the simulation <c>start</c>, in which the servers of a new ensemble come up one by one. No
    /// server crashes, and all servers must soon serve clients.</summary>
    public static HealWorld Start(Func<PeerSettings, Peer> rules, ImmutableArray<string> invariants) =>
        new(EnsembleWorlds.Zab(rules, crashes: 0, breaks: 0, proposals: 0, snapshots: 0, invariants: invariants),
            Schedules: 2);

    /// <summary>Creates the simulation <c>restart</c>, which has three servers and up to two crashes. Once the crashes
    /// stop, all servers must soon serve clients again.</summary>
    public static HealWorld Restart(Func<PeerSettings, Peer> rules, ImmutableArray<string> invariants) =>
        new(RunningEnsemble.Of(3, crashes: 2, breaks: 0, proposals: 0, 0, 0, rules, invariants).Ensemble, Schedules: 2);

    /// <summary>Creates the simulation <c>timed3</c>, in which servers have clocks. Servers may pause or crash, and a
    /// connection may break.</summary>
    public static TimedZab Timed3(Func<PeerSettings, Peer>? rules = null, int servers = 3, int crashes = 1,
        int breaks = 1, int proposals = 1, TimedSetup? setup = null, ImmutableArray<string> invariants = default)
    {
        setup ??= new(InitLimit: 8, SyncLimit: 4, MessageTicks: 1, DiskTicks: 1, Pauses: 2, LongestPause: 40);
        rules ??= settings => new Peer(settings);
        var votes = AlarmTimes.MaxUnansweredVotesFor(alarm => setup.TicksOf(alarm));
        var running = RunningEnsemble.Of(servers, crashes, breaks, proposals, 0, 0,
            settings => rules(settings with { MaxUnansweredVotes = votes }), invariants);
        return TimedZab.Of(running.Ensemble, setup);
    }

    /// <summary>Creates the simulation <c>timed-session</c>, in which servers and clients have clocks. Some clients
    /// die, and the leader changes.</summary>
    public static TimedSessions TimedSession(Func<Settings, Server>? rules = null, int servers = 3, int clients = 3,
        int timeoutTicks = 6, int messageTicks = 1, int elections = 2, int deaths = 1, int maxTicks = 60,
        ImmutableArray<string> invariants = default) =>
        TimedSessions.Start(new(servers, clients, timeoutTicks, messageTicks, elections, deaths, maxTicks,
            rules ?? (settings => new Server(settings)))
        {
            Invariants = invariants.IsDefault ? [] : invariants,
        });
}
