using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Peers;

/// <summary>This part manages the links to peers if the members can change. Both servers of a pair may dial. The
/// server with the higher id then keeps the first connection and drops any second.</summary>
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
        KeepLinks Links, Lineage Lineage, ImmutableSortedDictionary<NodeId, (string Host, int Port)> Contacts)
    {
        public MemberConfig Members => Links.Members;
    }

    /// <summary>Dials the listed peers, and listens at this server's own address in the list.</summary>
    [Rule("ZAB-RECONF-9")]
    internal void Follow(KeepLinks links, Durable disk)
    {
        var contacts = links.Contacts.ToImmutableSortedDictionary(line => line.Node, line => (line.Host, line.Port));
        if (links.Own is not null) _tls?.Stores.OwnHost = links.Own.Host;
        lock (_gate)
        {
            if (_ended.IsCancellationRequested) return;
            var isFirst = _view is null;
            _view = new(links, Lineage.Of(_self, links.Members, disk, links.Own?.Host ?? ""), contacts);
            if (isFirst && _listener is not null) Start(() => AcceptAsync(_listener));
            if (links.Own is { } own) ListenAt((own.Host, own.Port), isOnly: links.ClosesOldPort);
            foreach (var peer in links.Dialed)
                if (_dialed.Add(peer)) Start(() => DialAsync(peer));
        }
    }

    /// <summary>Listens at a new quorum address. The old one stays open until the reconfig is committed, because some
    /// peers may not know the new one yet.</summary>
    private void ListenAt((string Host, int Port) address, bool isOnly)
    {
        if (!_listeners.ContainsKey(address))
        {
            try
            {
                var same = _listeners.FirstOrDefault(open => open.Key.Port == address.Port && Covers(open.Value)).Key;
                if (!_listeners.Remove(same, out var listener))
                {
                    listener = Listen(address);
                    Start(() => AcceptAsync(listener));
                }
                _listeners[address] = listener;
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

        // A port that is open on all addresses, or under another name of the same one, can't be opened again.
        bool Covers(IListener open) => open.Local.Address is var bound
            && (bound.Equals(IPAddress.Any) || bound.Equals(IPAddress.IPv6Any)
                || bound.Equals(Addresses.Resolve(address.Host)));
    }

    /// <summary>Returns a peer's address, or null if this server no longer needs a link to that peer.</summary>
    private (string Host, int Port)? AddressToDial(NodeId peer)
    {
        if (_view is null) return _settings.Servers[peer.Value];
        lock (_gate)
        {
            if (_view.Links.Dialed.Contains(peer)) return _view.Contacts[peer];
            if (_suspects.Remove(peer) && _view.Contacts.TryGetValue(peer, out var address)) return address;
            _dialed.Remove(peer);
            return null;
        }
    }

    private bool IsLinked(NodeId peer)
    {
        if (_view is null) return false;
        lock (_gate) return _linked.Exists(claim => claim.Peer == peer);
    }

    /// <summary>Registers a connection as the link to a peer, until the result is disposed.</summary>
    /// <exception cref="IOException">The two servers already have a link, which this one may have dialed, and
    /// <c>givesWay</c> is true.</exception>
    private Claim? ClaimLink(NodeId peer, IConnection connection, bool givesWay)
    {
        if (_view is null) return null;
        lock (_gate)
        {
            if (givesWay && _dialed.Contains(peer) && IsLinked(peer))
                throw new IOException("the two servers already have a link");
            _linked.Add(new(this, peer, connection));
            return _linked[^1];
        }
    }

    /// <summary>Returns why this server refuses a link to the sender of a handshake, or null if it accepts.</summary>
    [Rule("ZAB-RECONF-10")]
    private string? RefusalOf(Hello hello, View view)
    {
        var founders = view.Members.Founders;
        if (hello.Lineage is not { } theirs)
            return view.Members.At == Zxid.Zero
                ? hello.Refusal(_self, founders, view.Members.Observers.Contains(hello.From))
                : $"the members have changed, but server {hello.From} runs an older release: upgrade it";
        if (!theirs.ReadsFiles && view.Members.At != Zxid.Zero && !view.Members.IsRequested)
            return $"edited files have changed the members, but server {hello.From} runs an older release: upgrade it";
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
                await Task.Yield();     // Leave the event loop and the lock.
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
