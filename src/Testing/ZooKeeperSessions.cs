using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>Ends the ZooKeeper sessions that skipped time has made too old.</summary>
/// <remarks>If the ensemble's own clock jumped, the sessions of all brokers would end too, and followers would give up
/// their leader. So this class learns each session from its handshake, takes it over, and closes it. Its client then
/// hears that the session has expired.</remarks>
internal sealed class ZooKeeperSessions(Surroundings cluster)
{
    private const int ConnectMs = 1000;

    private readonly ConcurrentDictionary<long, Session> _sessions = [];

    /// <summary>The network by which a client gets into the ensemble.</summary>
    public INetwork Network { get; set; } = TcpNetwork.Instance;

    public IConnectionObserver NewObserver() => new Observer(_sessions, cluster.Time);

    /// <summary>Skips time, and returns the sessions that have then been silent for too long. The sessions of running
    /// brokers are never among them.</summary>
    public long[] Skip(long ms)
    {
        var nowMs = cluster.Time.NowMs + ms;
        var silent = _sessions.Where(s => nowMs - s.Value.HeardMs >= s.Value.TimeoutMs).Select(s => s.Key).ToList();
        cluster.Time.Skip(ms);
        return [.. silent.Except(cluster.RunningBrokers.Select(broker => broker.Parts?.Session.Client.SessionId ?? 0))];
    }

    /// <summary>Ends a session, unless no ensemble server serves. It tries until the ensemble refuses the session,
    /// because the session's client can take it back in between.</summary>
    public async Task EndAsync(long id)
    {
        using var clock = new ProcessClock(cluster.Time, new(), skips: false);
        while (!cluster.IsDisposed && _sessions.TryGetValue(id, out var session))
        {
            var serving = string.Join(',', cluster.Ensemble.Where(s => s.IsServing).Select(s => s.Address));
            if (serving.Length == 0) return;
            var settings = new ZooKeeperClientSettings { Connect = serving, Session = (id, session.Password) };
            var client = new ZooKeeperClient(settings, Network, clock, NullLogger.Instance);
            client.Start();
            await client.WaitConnectedAsync(ConnectMs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (client.State == ClientState.Expired) _sessions.TryRemove(id, out _);
            await client.DisposeAsync().ConfigureAwait(false);
        }
    }

    private sealed record Session(int TimeoutMs, byte[] Password)
    {
        public long HeardMs { get; set; }
    }

    /// <summary>Reads the response to a handshake: its length, the protocol's version 0, the timeout, the session's id,
    /// and the password after its length.</summary>
    private sealed class Observer(ConcurrentDictionary<long, Session> sessions, ClusterTime time) : IConnectionObserver
    {
        private const int VersionAt = 4, TimeoutAt = 8, IdAt = 12, PasswordAt = 24, End = 40;

        private bool _hasWritten;
        private Session? _session;

        public void OnRead() => _session?.HeardMs = time.NowMs;

        public void OnWrite(ReadOnlySpan<byte> bytes)
        {
            if (_hasWritten || bytes is not [0, ..]) return;     // no record of TLS begins with 0
            _hasWritten = true;
            if (bytes.Length < End || BinaryPrimitives.ReadInt32BigEndian(bytes[VersionAt..]) != 0) return;
            if (BinaryPrimitives.ReadInt32BigEndian(bytes[TimeoutAt..]) is not (> 0 and var timeoutMs)) return;
            _session = new(timeoutMs, bytes[PasswordAt..End].ToArray()) { HeardMs = time.NowMs };
            sessions[BinaryPrimitives.ReadInt64BigEndian(bytes[IdAt..])] = _session;
        }
    }
}
