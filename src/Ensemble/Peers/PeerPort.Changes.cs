using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>This part serves an ensemble whose members can change. Either server of a pair may be the only one that
/// knows of the other, so both connect, and the one with the higher id keeps only the first connection.</summary>
public sealed partial class PeerPort
{
    private readonly object _gate = new();
    private readonly List<Claim> _linked = [];
    private readonly List<Task> _running = [];
    private readonly HashSet<NodeId> _dialed = [];
    private readonly Dictionary<(string Host, int Port), IListener> _listeners = [];
    private readonly TaskCompletionSource? _closed;
    private volatile View? _view;

    private sealed record View(
        MemberConfig Members, Lineage Lineage, ImmutableSortedDictionary<NodeId, (string Host, int Port)> Contacts);

    /// <summary>Connects to the servers that ZAB wants in this state, and listens where they expect this one.</summary>
    [Rule("ZAB-RECONF-9")]
    internal void Follow(Peer rules, NodeState state)
    {
        var contacts = rules.ContactsOf(state).Select(ServerLine.Stored).OfType<ServerLine>()
            .ToImmutableSortedDictionary(line => line.Node, line => (line.Host, line.Port));
        var (members, own) = (rules.MembersOf(state), contacts.GetValueOrDefault(_self, OwnAddress));
        _tls?.Stores.OwnHost = own.Host;
        lock (_gate)
        {
            if (_ended.IsCancellationRequested) return;
            var isFirst = _view is null;
            _view = new(members, Lineage.Of(_self, members, state.Durable, own.Host), contacts);
            if (isFirst) Start(() => AcceptAsync(_listener!));
            ListenAt(own, isOnly: state.Phase == Phase.Broadcast && members.At <= state.Committed);
            foreach (var peer in contacts.Keys)
                if (peer != _self && _dialed.Add(peer)) Start(() => DialAsync(peer));
        }
    }

    private (string Host, int Port) OwnAddress => _settings.AddressOf(_self.Value);

    /// <summary>The old address stays open until the change is committed, since others may not know the new.</summary>
    private void ListenAt((string Host, int Port) address, bool isOnly)
    {
        if (!_listeners.ContainsKey(address))
        {
            try
            {
                var listener = _listeners[address] = Listen(address);
                Start(() => AcceptAsync(listener));
            }
            catch (Exception e) when (e is UserError or IOException)
            {
                if (IsNews(e.Message)) _logger.LogWarning("can't listen at the new address yet: {Reason}", e.Message);
                return;
            }
        }
        if (!isOnly) return;
        foreach (var old in _listeners.Keys.Where(open => open != address).ToList())
            if (_listeners.Remove(old, out var listener)) listener.Dispose();
    }

    /// <summary>Returns where to reach a server, or null if this one is to stop trying.</summary>
    private (string Host, int Port)? AddressToDial(NodeId peer)
    {
        if (_view is null) return _settings.Servers[peer.Value];
        lock (_gate)
        {
            if (_view.Contacts.TryGetValue(peer, out var address)) return address;
            _dialed.Remove(peer);
            return null;
        }
    }

    private bool IsLinked(NodeId peer)
    {
        if (_view is null) return false;
        lock (_gate) return _linked.Exists(claim => claim.Peer == peer);
    }

    /// <summary>Counts a connection as the pair's link, until the result is disposed.</summary>
    /// <exception cref="IOException">The pair has one, and this one must give way.</exception>
    private Claim? ClaimLink(NodeId peer, IConnection connection, bool givesWay)
    {
        if (_view is null) return null;
        lock (_gate)
        {
            if (givesWay && IsLinked(peer)) throw new IOException("the two servers already have a link");
            _linked.Add(new(this, peer, connection));
            return _linked[^1];
        }
    }

    [Rule("ZAB-RECONF-8"), Rule("ZAB-RECONF-10")]
    private string? RefusalOf(Hello hello, View view)
    {
        var (founders, own) = (view.Members.Founders, view.Lineage);
        if (hello.Lineage is not { } theirs)
            return view.Members.At == Zxid.Zero
                ? hello.Refusal(_self, founders, view.Members.Observers.Contains(hello.From))
                : $"the members have changed, but server {hello.From} runs an older release or lacks "
                    + "reconfigEnabled=true: upgrade it, or set that";
        if (own.HasPast && theirs.HasPast && !founders.SetEquals(hello.Members))
            return $"the other server's ensemble began with the voters {string.Join(", ", hello.Members)}, and this "
                + $"one's with {string.Join(", ", founders)}: a server that is to join needs an empty data folder, and "
                + "server.N lines for itself and the present members";
        if (own.HasForkedFrom(theirs) || theirs.HasForkedFrom(own))
            return $"server {(own.HasForkedFrom(theirs) ? _self : hello.From)} has begun an ensemble of its own: stop "
                + "it, empty its data folder, and give it server.N lines for all present members";
        return hello.Refusal(_self, hello.Members, isObserver: true);
    }

    private void Start(Func<Task> run)
    {
        _running.RemoveAll(task => task.IsCompleted);
        _running.Add(WatchAsync());

        async Task WatchAsync()
        {
            try
            {
                await Task.Yield();     // off the event loop, and out of the lock
                await run().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _closed!.TrySetException(e);
            }
        }
    }

    private void StopFollowing()
    {
        lock (_gate) foreach (var listener in _listeners.Values) listener.Dispose();
        _closed!.TrySetResult();
    }

    private sealed record Claim(PeerPort Port, NodeId Peer, IConnection Connection) : IDisposable
    {
        public void Dispose()
        {
            lock (Port._gate) Port._linked.Remove(this);
        }
    }
}
