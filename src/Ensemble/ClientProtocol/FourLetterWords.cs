using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using Reference.Coordination;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Monitoring;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>Responds to ZooKeeper's four-letter commands, such as <c>srvr</c>. The responses have the same format as in
/// ZooKeeper 3.8.</summary>
public sealed class FourLetterWords
{
    private const string NotServing = "This ZooKeeper instance is not currently serving requests\n";

    private readonly EnsembleSettings _settings;
    private readonly ClientPort _port;
    private readonly IClientPortBackend _backend;
    private readonly FrozenDictionary<string, Action<StringBuilder, ServerStatus, ClientConnection>> _handlers;
    private readonly FrozenDictionary<int, string> _words;

    public FourLetterWords(EnsembleSettings settings, ClientPort port, IClientPortBackend backend)
    {
        (_settings, _port, _backend) = (settings, port, backend);
        _handlers = new Dictionary<string, Action<StringBuilder, ServerStatus, ClientConnection>>
        {
            ["srvr"] = (text, status, _) => Srvr(text, status),
            ["stat"] = Stat,
            ["mntr"] = (text, status, _) => Mntr(text, status),
            ["conf"] = (text, status, _) => Conf(text, status),
            ["cons"] = Cons,
            ["dump"] = Dump,
            ["wchs"] = (text, status, _) => Wchs(text, status),
            ["wchc"] = (text, status, _) => Wchc(text, status),
            ["wchp"] = (text, status, _) => Wchp(text, status),
            ["dirs"] = (text, status, _) => Dirs(text, status),
            ["crst"] = (text, _, _) => Crst(text),
            ["srst"] = (text, status, _) => Srst(text, status),
        }.ToFrozenDictionary();
        string[] always = ["ruok", "envi", "isro"];
        _words = _handlers.Keys.Concat(always)
            .ToFrozenDictionary(word => BinaryPrimitives.ReadInt32BigEndian(Encoding.ASCII.GetBytes(word)));
    }

    /// <summary>Returns the four-letter command that a client's first four bytes contain. Returns null if these bytes
    /// aren't a known command.</summary>
    public string? Find(int firstBytes) => _words.GetValueOrDefault(firstBytes);

    /// <summary>Returns the server's response to a four-letter command, as plain text.</summary>
    public byte[] Answer(string word, ClientConnection caller)
    {
        var text = new StringBuilder();
        var status = _backend.Status;
        _port.CountWord(stats => stats.CountReceived());
        if (!_settings.Whitelist.Contains("*") && !_settings.Whitelist.Contains(word))
            text.Append(word).Append(" is not executed because it is not in the whitelist.\n");
        else if (word == "ruok") text.Append("imok");
        else if (word == "isro") text.Append(!status.IsServing ? "null" : IsReadOnly(status) ? "ro" : "rw");
        else if (word == "envi") Envi(text);
        else if (!status.IsServing) text.Append(NotServing);
        else _handlers[word](text, status, caller);
        _port.CountWord(stats => stats.CountEvent());
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static bool IsReadOnly(ServerStatus status) => status.Mode == ServerMode.ReadOnly;

    private static string Mode(ServerStatus status) => status.Mode switch
    {
        ServerMode.Leader => "leader",
        ServerMode.Follower => "follower",
        ServerMode.Standalone => "standalone",
        ServerMode.Observer => "observer",
        ServerMode.ReadOnly => "read-only",
        _ => "looking",
    };

    private static string Hex(long number) => "0x" + number.ToString("x", CultureInfo.InvariantCulture);

    private static void Line(StringBuilder text, FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');

    /// <summary>A client can watch any text, and not only a valid path, which has no control characters.</summary>
    private static string Shown(string path) => Paths.IsValid(path) ? path : Properties.Shown(path);

    /// <summary>As in ZooKeeper, the connection that asks counts too.</summary>
    private int Connections => _port.Count + 1;

    private int Outstanding() => _port.Connections.Sum(c => c.Outstanding);

    private static void Heading(StringBuilder text, ServerStatus status)
    {
        Line(text, $"Zookeeper version: {Versions.Server}");
        if (IsReadOnly(status)) Line(text, $"READ-ONLY mode; serving only read-only clients");
    }

    private void Srvr(StringBuilder text, ServerStatus status)
    {
        Heading(text, status);
        Summary(text, status);
    }

    private void Stat(StringBuilder text, ServerStatus status, ClientConnection caller)
    {
        Heading(text, status);
        Line(text, $"Clients:");
        foreach (var c in _port.Connections)
            Line(text, $" /{c.Remote}[1](queued={c.Outstanding},recved={c.Stats.Received},sent={c.Stats.Sent})");
        Line(text, $" /{caller.Remote}[0](queued=0,recved=1,sent=0)");
        text.Append('\n');
        Summary(text, status);
    }

    private void Summary(StringBuilder text, ServerStatus status)
    {
        var stats = _port.Stats();
        Line(text, $"Latency min/avg/max: {MinMs(stats)}/{stats.MeanMs:0.0###}/{stats.MaxMs}");
        Line(text, $"Received: {stats.Received}");
        Line(text, $"Sent: {stats.Sent}");
        Line(text, $"Connections: {Connections}");
        Line(text, $"Outstanding: {Outstanding()}");
        Line(text, $"Zxid: {Hex(status.Service.LastZxid)}");
        Line(text, $"Mode: {Mode(status)}");
        Line(text, $"Node count: {status.NodeCount}");
        if (status.Proposals is { } sizes)
            Line(text, $"Proposal sizes last/min/max: {sizes.Last}/{sizes.Min}/{sizes.Max}");
    }

    private static long MinMs(ConnectionStats stats) => stats.MinMs == long.MaxValue ? 0 : stats.MinMs;

    private void Mntr(StringBuilder text, ServerStatus status)
    {
        Line(text, $"zk_version\t{Versions.Server}");
        Line(text, $"zk_server_state\t{Mode(status)}");
        var metrics = _backend.Metrics()
            .Select(metric => metric.Name == ClientMetrics.Alive ? new(metric.Name, "", Connections) : metric).ToList();
        var names = metrics.Select(metric => metric.Name).ToHashSet();
        foreach (var metric in metrics)
            foreach (var sample in metric.Samples)
                Line(text, $"zk_{KeyOf(metric.Name, sample, names)}\t{sample.Value:0.####}");
    }

    /// <summary>Returns the key under which <c>mntr</c> lists a value. As in ZooKeeper, the kind of statistic comes
    /// first, for example in <c>p99_fsynctime</c> and <c>cnt_fsynctime</c>.</summary>
    private static string KeyOf(string name, Sample sample, HashSet<string> allNames)
    {
        var labels = string.Concat(sample.Labels.Select(label =>
            label is ("quantile", string quantile) ? $"p{quantile[2..].PadRight(2, '0')}_" : $"{label.Value}_"));
        var stem = name[..Math.Max(0, name.LastIndexOf('_'))];
        if (name == stem + "_sum") return $"sum_{labels}{stem}";
        if (name == stem + "_count" && allNames.Contains(stem + "_sum")) return $"cnt_{labels}{stem}";
        return labels + name;
    }

    private void Conf(StringBuilder text, ServerStatus status)
    {
        Line(text, $"clientPort={_port.PlainAddress?.Port ?? -1}");
        Line(text, $"secureClientPort={_port.SecureAddress?.Port ?? -1}");
        Line(text, $"dataDir={_settings.DataDir}/version-2");
        Line(text, $"dataDirSize={status.DiskBytes.Snapshots + status.DiskBytes.Log}");
        Line(text, $"dataLogDir={_settings.DataLogDir ?? _settings.DataDir}/version-2");
        Line(text, $"dataLogSize={status.DiskBytes.Snapshots + status.DiskBytes.Log}");
        Line(text, $"tickTime={_settings.TickTime}");
        Line(text, $"maxClientCnxns={_settings.MaxClientCnxns}");
        Line(text, $"minSessionTimeout={_settings.MinSessionTimeout}");
        Line(text, $"maxSessionTimeout={_settings.MaxSessionTimeout}");
        Line(text, $"clientPortListenBacklog=-1");
        Line(text, $"serverId={_settings.ConfiguredIdOf(_settings.MyId)}");
        if (status.Mode == ServerMode.Standalone) return;
        Line(text, $"initLimit={_settings.InitLimit}");
        Line(text, $"syncLimit={_settings.SyncLimit}");
        var isObserver = status.Members?.Observers.Contains(new(_settings.MyId)) ?? _settings.IsObserver;
        Line(text, $"peerType={(isObserver ? 1 : 0)}");
        Line(text, $"membership: ");
        Line(text, $"{(status.Members is { } changed ? ServerLines.TextOf(changed) : _settings.Config)}");
    }

    private void Cons(StringBuilder text, ServerStatus status, ClientConnection caller)
    {
        foreach (var c in _port.Connections)
        {
            var stats = c.Stats;
            text.Append(string.Create(CultureInfo.InvariantCulture,
                $" /{c.Remote}[1](queued={c.Outstanding},recved={stats.Received},sent={stats.Sent},"
                + $"sid={Hex(c.SessionId)},lop={stats.Last.Operation},est={c.OpenedMs},to={c.TimeoutMs},"
                + $"lcxid={Hex(stats.Last.Xid)},lzxid={Hex(stats.Last.Zxid)},lresp={stats.Last.AtMs},"
                + $"llat={stats.LastMs},minlat={MinMs(stats)},avglat={(long)stats.MeanMs},maxlat={stats.MaxMs})\n"));
        }

        Line(text, $" /{caller.Remote}[0](queued=0,recved=1,sent=0)");
        text.Append('\n');
    }

    private void Dump(StringBuilder text, ServerStatus status, ClientConnection caller)
    {
        var sessions = status.Service.Sessions;
        Line(text, $"SessionTracker dump:");
        Line(text, $"Global Sessions({sessions.Count}):");
        foreach (var (id, session) in sessions) Line(text, $"{id}\t{session.TimeoutMs}ms");
        Line(text, $"ephemeral nodes dump:");
        Line(text, $"Sessions with Ephemerals ({status.Service.Tree.Ephemerals.Count}):");
        foreach (var (id, paths) in status.Service.Tree.Ephemerals)
        {
            Line(text, $"{id}:");
            foreach (var path in paths) Line(text, $"\t{path}");
        }

        Line(text, $"Connections dump:");
        Line(text, $"Connections Sets (1)/({Connections}):");
        foreach (var c in _port.Connections.Append(caller))
            Line(text, $"\tip: /{c.Remote} sessionId: {Hex(c.SessionId)}");
    }

    private static void Wchs(StringBuilder text, ServerStatus status)
    {
        var paths = status.Watches.SelectMany(c => c.Value).Distinct().Count();
        Line(text, $"{status.Watches.Count} connections watching {paths} paths");
        Line(text, $"Total watches:{status.Watches.Sum(c => c.Value.Count)}");
    }

    private void Wchc(StringBuilder text, ServerStatus status)
    {
        var sessions = _port.Connections.ToDictionary(c => c.Id, c => c.SessionId);
        foreach (var (connection, paths) in status.Watches)
        {
            Line(text, $"{Hex(sessions.GetValueOrDefault(connection))}");
            foreach (var path in paths) Line(text, $"\t{Shown(path)}");
        }

        text.Append('\n');
    }

    private void Wchp(StringBuilder text, ServerStatus status)
    {
        var sessions = _port.Connections.ToDictionary(c => c.Id, c => c.SessionId);
        var byPath = status.Watches.SelectMany(c => c.Value, (c, path) => (path, c.Key))
            .ToLookup(w => w.path, w => w.Key);
        foreach (var watchers in byPath.OrderBy(w => w.Key, StringComparer.Ordinal))
        {
            Line(text, $"{Shown(watchers.Key)}");
            foreach (var connection in watchers) Line(text, $"\t{Hex(sessions.GetValueOrDefault(connection))}");
        }

        text.Append('\n');
    }

    private static void Dirs(StringBuilder text, ServerStatus status)
    {
        Line(text, $"datadir_size: {status.DiskBytes.Snapshots}");
        Line(text, $"logdir_size: {status.DiskBytes.Log}");
    }

    private void Crst(StringBuilder text)
    {
        foreach (var connection in _port.Connections) connection.Stats.Reset();
        Line(text, $"Connection stats reset.");
    }

    private void Srst(StringBuilder text, ServerStatus status)
    {
        status.Proposals?.Reset();
        _port.ResetStats();
        Line(text, $"Server stats reset.");
    }

    private static void Envi(StringBuilder text)
    {
        Line(text, $"Environment:");
        Line(text, $"zookeeper.version={Versions.Server}");
        Line(text, $"host.name={Environment.MachineName}");
        Line(text, $"dotnet.version={Environment.Version}");
        Line(text, $"os.name={Environment.OSVersion.Platform}");
        Line(text, $"os.arch={System.Runtime.InteropServices.RuntimeInformation.OSArchitecture}");
        Line(text, $"os.version={Environment.OSVersion.Version}");
        Line(text, $"user.name={Posix.UserName}");
        Line(text, $"user.dir={Environment.CurrentDirectory}");
        Line(text, $"os.memory.max={GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (1024 * 1024)}MB");
    }
}

/// <summary>The version that this server reports to its clients.</summary>
public static class Versions
{
    /// <summary>The server reports version 3.8.0, because it has the features of ZooKeeper 3.8.</summary>
    public const string Server = "3.8.0-reference, built on .NET";
}
