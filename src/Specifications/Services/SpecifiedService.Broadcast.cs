using Reference.Coordination;
using Barrier = Reference.Coordination.Barrier;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation plays the role of ZAB. It chooses leaders, and delivers the same transactions
/// to all servers.</summary>
internal sealed partial class SpecifiedService
{
    private static readonly Transaction Empty = new(default, new Barrier());

    private static readonly Requirement Snapshots = new("COORD-INV-10",
        "a server's data has the same hash after it was written to a snapshot and read again");

    private ImmutableArray<LogEntry> _log = [];

    /// <summary>The transactions for the servers under test to apply, in log order. For each transaction, <c>_log</c>
    /// holds the expected result.</summary>
    private ImmutableArray<Transaction> _transactions = [Empty];

    /// <summary>The index of the last committed entry of the log.</summary>
    private int _committed;

    private int _epoch;

    private SimulatedServer? Leader => _servers.FirstOrDefault(server => server.Model.Leads);

    private SimulatedServer Boot(ServerId id, ServiceState snapshot, int position)
    {
        var core = rules.New<Server>(_timing.For(id));
        var state = core.InitialState(snapshot);
        Report(StateComparison.CompareData(_log[position], state.Committed));
        return new(id, core, state, new(id, _timing, _log, position));
    }

    /// <summary>Makes the given server catch up and join the ensemble. The server becomes a follower if there is a
    /// leader, and otherwise becomes the leader.</summary>
    private void Join(int node)
    {
        if (_servers[node].Model.AppliedIndex < _committed && Dice.OneIn(2)) Apply(node);
        if (Leader is null) BeginEpoch();
        else if (Dice.OneIn(2)) Give(node, new Restored(ThroughSnapshot(Leader.State.Committed)));

        // ZAB may deliver a few transactions that the server has already applied.
        var first = Math.Max(1, _servers[node].Model.AppliedIndex + 1 - Dice.Below(3));
        for (var index = first; index <= _committed; index++) Deliver(node, index);
        Give(node, new Activated(_epoch, (Leader ?? _servers[node]).Id, Now));
        if (Dice.OneIn(8)) Misuse(_servers[node]);
    }

    /// <summary>Begins a new epoch. Commits a random prefix of the previous leader's pending proposals, and drops the
    /// rest.</summary>
    private void BeginEpoch()
    {
        _epoch += 1 + Dice.Below(2);
        _committed += Dice.Below(_log.Length - _committed);
        (_log, _transactions) = (_log[..(_committed + 1)], _transactions[..(_committed + 1)]);
    }

    /// <summary>A server stops leading or following, and may restart. If the server was the leader, all other servers
    /// lose their leader.</summary>
    private void Leave(int node)
    {
        var server = _servers[node];
        foreach (var leaving in server.Model.Leads ? Nodes : [node]) Give(leaving, new Deposed());
        if (Dice.OneIn(2)) return;
        Note(() => $"{server} restarts from a snapshot", NodeOf(server.Id) + 1);
        Store(node, Boot(server.Id, ThroughSnapshot(server.State.Committed), server.Model.AppliedIndex));
    }

    private bool CanApply(SimulatedServer server) =>
        server.IsActive && server.Model.AppliedIndex < (server.Model.Leads ? _log.Length - 1 : _committed);

    private void Apply(int node) => Deliver(node, _servers[node].Model.AppliedIndex + 1);

    private void Deliver(int node, int index)
    {
        _committed = Math.Max(_committed, index);
        Give(node, new Delivered(_log[index].Zxid, _transactions[index]));
    }

    /// <summary>Simulates a ZAB leader that proposes an empty transaction. A leader does this for a follower that has
    /// lost its data, because that follower can't vote until it sees a new commit (ZAB-VOTE-3).</summary>
    private void ProposeEmptyTransaction()
    {
        var last = _log[^1];
        _log = _log.Add(new(last.NextZxid(_epoch), Empty.Header, new(last.Data, DoneResult.Instance), last.Sessions));
        _transactions = _transactions.Add(Empty);
        Note(() => "ZAB proposes an empty transaction");
    }

    /// <summary>Copies a server's znodes and sessions as if they were written to a snapshot and read again.</summary>
    private ServiceState ThroughSnapshot(ServiceState state)
    {
        var nodes = state.Tree.Nodes.Select(znode => KeyValuePair.Create(znode.Key, Copy(znode.Value)));
        var restored = ServiceState.Restore(nodes, state.Sessions, state.LastZxid);
        Report(Snapshots.Same(state.Hash, restored.Hash));
        return restored;

        static Node Copy(Node n) => new(n.Data, new(n.Acl.Entries), n.Czxid, n.Mzxid, n.Pzxid, n.CtimeMs, n.MtimeMs,
            n.Version, n.Aversion, n.Creations, n.EphemeralOwner);
    }
}
