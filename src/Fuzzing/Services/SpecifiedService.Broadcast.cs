using Reference.Checking.Observed;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation plays the role of ZAB. It chooses leaders, and delivers the same transactions
/// to all servers.</summary>
internal sealed partial class SpecifiedService
{
    private static readonly Requirement
        Snapshots = new("COORD-INV-10", "a snapshot has the hash of the data that it holds"),
        Stops = new("COORD-INV-21", "a serving server stops at a snapshot, a new epoch or an impossible transaction");

    /// <summary>A restore from a backup skips more epochs than this (ZAB-VOTE-7).</summary>
    private const int SkippedEpochs = 1000;

    private ImmutableArray<LogEntry> _log = [];

    /// <summary>The index of the last committed entry of the log.</summary>
    private int _committed;

    private int _epoch;

    private SimulatedServer Boot(ServerId id, ServiceState snapshot, int position) =>
        new(id, ServerNode.Start(rules.New<Server>(_settings.For(id)), snapshot), position);

    /// <summary>Lets a server catch up and follow the leader, or lead if there is none.</summary>
    private void Join(int node)
    {
        var leader = _servers.FirstOrDefault(server => server.Leads);
        CheckStatus(node, before: null);
        if (_servers[node].Position < _committed && Dice.OneIn(2)) Deliver(node, _servers[node].Position + 1);
        if (leader is null) BeginEpoch();
        else if (Dice.OneIn(2)) Give(node, new Restored(ThroughSnapshot(leader.State.Committed)));

        // ZAB may deliver a few transactions that the server has already applied.
        for (var index = Math.Max(1, _servers[node].Position + 1 - Dice.Below(3)); index <= _committed; index++)
            Deliver(node, index);
        Give(node, new Activated(_epoch, (leader ?? _servers[node]).Id, Now));
        if (Dice.OneIn(8)) Misuse(node);
    }

    /// <summary>Commits a random prefix of the previous leader's proposals, and drops the rest.</summary>
    private void BeginEpoch()
    {
        _epoch += Dice.OneIn(3) ? (int)Dice.Near(SkippedEpochs) : 1 + Dice.Below(2);
        _committed += Dice.Below(_log.Length - _committed);
        (_log, _sessionEpochs, _grants) = (_log[..(_committed + 1)], SeenEpochs.None, []);
        (_writesSeenMs, _activeAtLeader) = ([], []);
        Hear(_log[^1].Sessions.Keys);
    }

    /// <summary>A server stops leading or following, and may restart. A leader takes its followers with it.</summary>
    private void Leave(int node)
    {
        var server = _servers[node];
        foreach (var leaving in server.Leads ? Nodes : [node]) Give(leaving, new Deposed());
        if (Dice.OneIn(2))
        {
            Note(() => "restarts from a snapshot", node + 1);
            _clients = _clients.RemoveAll(client => client.Node == node);
            Store(node, Boot(server.Id, ThroughSnapshot(server.State.Committed), server.Position));
            Give(node, new Launched());
        }
        if (_settings.ReadOnlyAfterMs > 0 && Dice.OneIn(2)) StayAlone(node);
    }

    private bool CanApply(SimulatedServer server) =>
        server.Leader is not null && server.Position < (server.Leads ? _log.Length - 1 : _committed);

    private void Deliver(int node, int index)
    {
        _committed = Math.Max(_committed, index);
        Give(node, new Delivered(_log[index].Zxid, _log[index].Transaction));
    }

    /// <summary>ZAB proposes an empty transaction for a follower that has lost its data (ZAB-VOTE-3).</summary>
    private void ProposeEmptyTransaction()
    {
        var last = _log[^1];
        _log = _log.Add(new(last.NextZxid(_epoch), _log[0].Transaction, new(last.Data, DoneResult.Instance),
            last.Sessions));
        Note(() => "ZAB proposes an empty transaction");
    }

    /// <summary>Copies a server's znodes and sessions as if they were written to a snapshot and read again.</summary>
    private ServiceState ThroughSnapshot(ServiceState state)
    {
        var nodes = state.Tree.Nodes.Select(znode => KeyValuePair.Create(znode.Key, Copy(znode.Value)));
        var restored = ServiceState.Restore(nodes, state.Sessions, state.LastZxid);
        Require(Snapshots, state.Hash == restored.Hash, state);
        return restored;

        static Node Copy(Node n) => new(n.Data, new(n.Acl.Entries), n.Czxid, n.Mzxid, n.Pzxid, n.CtimeMs, n.MtimeMs,
            n.Version, n.Aversion, n.Creations, n.EphemeralOwner);
    }

    /// <summary>Gives a serving server an input that only a bug or a damaged log could produce.</summary>
    private void Misuse(int node)
    {
        var (server, applied) = (_servers[node], AppliedAt(node));
        var impossible = Dice.AnyOf<Operation>(new Delete("/missing"), new SetData("/missing", Blob.None, Version: 1),
            new Create(Dice.AnyIn(applied.Data.Znodes).Key, Blob.None, AclList.Open, EphemeralOwner: 0,
                Sequential: false));
        var input = Dice.AnyOf<Input>(new Restored(server.State.Committed), new Activated(_epoch + 1, server.Id, Now),
            new Delivered(applied.Zxid + 1, new(default, impossible)));
        Require(Stops, Throws(), input);

        bool Throws()
        {
            try
            {
                server.Node.Take(input);
                return false;
            }
            catch (InvalidOperationException)
            {
                return true;
            }
        }
    }
}
