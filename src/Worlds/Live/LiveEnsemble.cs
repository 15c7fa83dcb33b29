using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Worlds.Live;

/// <summary>Creates a simulated ensemble that starts in the state of a real ensemble.</summary>
/// <remarks>This class writes the transactions of earlier epochs directly to the simulated disks. It then runs the
/// correct protocol for the current epoch, because only the protocol can create the state of a leader and its
/// followers.</remarks>
public sealed class LiveEnsemble(ShortLog log)
{
    private const int Proposals = 2, Elections = 2;

    /// <summary>The indexes of the servers that have entered the latest epoch. Empty unless these servers form a quorum
    /// that includes the leader.</summary>
    private readonly int[] _members = MembersOf(log);

    private ZabWorld? _prepared;

    public static string Limits => $"at most {Elections} more epochs, {Proposals} more writes and 1 power failure";

    private IEnumerable<int> Servers => Enumerable.Range(0, log.Copies.Length);

    private int PlayedProposals => _members is [] ? 0 : log.Copies[log.Leader].Entries.Count(e => e == log.Epoch);

    public ZabWorld Start(Variant variant) =>
        (_prepared ??= Prepare()) with { Setup = Setup(Entries.PeerFactory(variant), variant.Invariants) };

    private ZabWorld Prepare()
    {
        var world = RunWhile(ZabWorld.Start(Setup(null, []) with { Reduced = false }), _ => true);
        world = _members is [] ? WithCommitted(world) : PlayEpoch(world);
        foreach (var i in Servers) world = RunWhile(TakeRole(world, i), IsWithinRealLogs);
        return world with
        {
            Crashes = 1,
            Reached = 0,
            Servers = [.. world.Servers.Select(server => server with { Joined = server.State?.Leader is not null })],
        };
    }

    private static int[] MembersOf(ShortLog log)
    {
        int[] members = [.. Enumerable.Range(0, log.Copies.Length).Where(i => log.Copies[i].Epoch == log.Epoch)];
        return log.Epoch > 0 && members.Contains(log.Leader) && 2 * members.Length > log.Copies.Length ? members : [];
    }

    private ZabSetup Setup(Func<PeerSettings, Peer>? rules, ImmutableArray<string> checkedIds)
    {
        var setup = EnsembleWorlds.Oracle(
            rules, log.Copies.Length, proposals: PlayedProposals + Proposals, invariants: checkedIds);
        return setup with { Disks = [.. Servers.Select(FirstDisk)], Rounds = Elections + (_members is [] ? 0 : 1) };
    }

    private Durable FirstDisk(int i)
    {
        if (_members.Contains(i)) return new(log.Epoch - 1, log.Epoch - 1, Older(log.Copies[log.Leader]));
        var copy = log.Copies[i];
        return _members is [] ? new(log.Epoch, copy.Epoch, HistoryOf(copy.Entries))
            : new(log.Epoch - 1, copy.Epoch, Older(copy));

        History Older(ShortCopy of) => HistoryOf(of.Entries.Where(epoch => epoch < log.Epoch));
    }

    private static History HistoryOf(IEnumerable<int> epochs) => new(Zxid.Zero,
        [.. epochs.GroupBy(e => e).SelectMany(same => EnsembleWorlds.Disk(same.Key, same.Count()).History.Entries)]);

    /// <summary>Returns a copy of the simulation that knows which transactions are already committed. The simulation
    /// starts from the logs of a running ZooKeeper ensemble, so these commits happened before its first step. The
    /// invariant checks must know them to notice if one is lost.</summary>
    private ZabWorld WithCommitted(ZabWorld world)
    {
        var informed = log.Copies.MaxBy(copy => copy.Committed)!;
        var committed = HistoryOf(informed.Entries[..informed.Committed]).Entries
            .Where(entry => 2 * world.Servers.Count(s => s.Disk.History.Contains(entry.Zxid)) > log.Copies.Length);
        return world with { Observed = world.Observed with { Log = [.. committed] } };
    }

    private ZabWorld PlayEpoch(ZabWorld world)
    {
        world = Try(world, new(ZabMoves.Appoint, log.Leader));
        foreach (var i in _members) world = Try(world, new(ZabMoves.Follow, i, log.Leader));
        world = RunWhile(world, _ => true);
        for (var n = 0; n < PlayedProposals; n++)
            world = RunWhile(Try(world, new(ZabMoves.Propose, log.Leader)), IsWithinRealLogs);
        return world;
    }

    /// <summary>Gives simulated server <c>i</c> the same role as its counterpart in the real ensemble. If the real
    /// server is down, the simulated one crashes. If the real server has no leader, the simulated one times
    /// out.</summary>
    private ZabWorld TakeRole(ZabWorld world, int i) => log.Copies[i] switch
    {
        { IsUp: false } => Try(world with { Crashes = 1 }, new(ZabMoves.Crash, i, 0, world.Servers[i].Pending.Count)),
        { Role: CopyRole.Waits } when world.Servers[i].TimeOut is { } alarm =>
            Try(world, new(ZabMoves.TimeOut, i, 0, (int)alarm)),
        _ => world,
    };

    /// <summary>Returns false if a simulated server has more transactions than the real server that it imitates, either
    /// in memory or on disk. A simulated log is checked only if it already contains a transaction from the real
    /// ensemble's latest epoch.</summary>
    private bool IsWithinRealLogs(ZabWorld world)
    {
        return _members.All(i => world.Servers[i] is not { State: { } state } server
            || (IsWithin(state.Durable, log.Copies[i].Entries.Length) && IsWithin(server.Disk, log.Copies[i].Synced)));

        bool IsWithin(Durable data, int max) =>
            data.History.Last.Epoch < log.Epoch || data.History.Entries.Count <= max;
    }

    /// <summary>Runs the simulated ensemble as far as possible without entering a state that <c>isAllowed</c> rejects.
    /// Each step opens a connection, delivers a message or finishes a disk write.</summary>
    private static ZabWorld RunWhile(ZabWorld world, Func<ZabWorld, bool> isAllowed)
    {
        while (true)
        {
            List<Move> moves = [];
            world.Moves(moves);
            var next = moves.Where(move => move.Kind is ZabMoves.Connect or ZabMoves.Deliver or ZabMoves.Persist)
                .Select(world.After).OfType<ZabWorld>().FirstOrDefault(isAllowed);
            if (next is null) return world;
            world = next;
        }
    }

    private static ZabWorld Try(ZabWorld world, Move move) => world.After(move) ?? world;
}
