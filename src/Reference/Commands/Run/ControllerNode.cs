using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The role <c>controller</c> of a file that was written for KRaft: an ensemble server behind the controller's
/// listener.</summary>
[Rule("CTRL-NODE-1")]
internal sealed class ControllerNode : IAsyncDisposable
{
    private const int SilentTicks = 4, SyncTicks = 40;

    private readonly BrokerSettings _settings;
    private readonly ControllerPort _port;
    private readonly EnsembleServer _server;
    private readonly Task _serving;

    /// <exception cref="UserError">A port or the folder can't be used.</exception>
    public ControllerNode(BrokerSettings settings, string cluster, ILoggerFactory loggers)
    {
        _settings = settings;
        var ensemble = EnsembleOf(settings);
        _port = new(settings, cluster, TcpNetwork.Instance, SystemClock.Instance, loggers);
        try
        {
            _server = EnsembleServer.Open(ensemble, _port, new FileDisk(ensemble.DataDir), new SystemClock(), loggers);
        }
        catch
        {
            _port.Dispose();
            throw;
        }
        _serving = _server.RunAsync();
        Failed = Task.WhenAny([_serving, _port.RunAsync(Describe)]).Unwrap();
    }

    /// <summary>Fails if an error stops the server.</summary>
    public Task Failed { get; }

    public IMonitored Monitored => _server.Monitored;

    public IReadOnlyDictionary<string, IPEndPoint> Endpoints => _port.Endpoints;

    public static string FolderOf(NodeSettings node) => Path.Combine(node.MetadataDir, FolderSurvey.EnsembleFolder);

    /// <summary>Waits for a quorum, and stores what the cluster begins with, as a starting broker does.</summary>
    public static async Task JoinAsync(
        BrokerSettings settings, INetwork toControllers, ILogger log, CancellationToken cancellation)
    {
        var start = new EnsembleStart(
            settings with { ZooKeeperConnectionTimeoutMs = int.MaxValue }, toControllers, SystemClock.Instance, log);
        await using var session = start.NewSession();
        await start.OpenAsync(session, new("", settings.ZooKeeperConnect, null, []), cancellation)
            .WaitAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        _port.Dispose();
        _server.Stop();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);      // Failed has reported it.
        _server.Dispose();
    }

    public static EnsembleSettings EnsembleOf(BrokerSettings settings)
    {
        var node = settings.Node!;
        var file = Properties.Parse(NodeKeys.Voters,
        [
            PropertiesSyntax.Line("dataDir", FolderOf(node)),
            $"tickTime={node.SilenceMs / SilentTicks}", $"syncLimit={SilentTicks}", $"initLimit={SyncTicks}",
            "minSessionTimeout=1", $"maxSessionTimeout={int.MaxValue}", "maxClientCnxns=0", "standaloneEnabled=false",
            // The controller's port takes the place of these.
            "clientPort=0", "clientPortAddress=0.0.0.0", "quorumListenOnAllIPs=true", "admin.enableServer=false",
            .. node.Voters.Select(voter => $"server.{voter.Id}={Addresses.Join(voter.Host, voter.Port)}"),
        ]);
        return EnsembleSettings.From(file, settings.BrokerId) with
        {
            IsBehindController = true,
            Trace = node.IsBroker && settings.Trace is { } path ? $"{path}.controller" : settings.Trace,
            CheckInvariants = settings.CheckInvariants,
        };
    }

    /// <summary>Offsets are zxids.</summary>
    private DescribeQuorumResponse Describe()
    {
        var quorum = new QuorumPartition { Error = ErrorCode.NotLeaderOrFollower };
        if (_server.Leadership is { } led)
            quorum = new()
            {
                LeaderId = _settings.BrokerId,
                LeaderEpoch = int.CreateSaturating(led.Epoch),
                HighWatermark = led.Committed,
                CurrentVoters =
                    [.. led.Voters.Select(v => new QuorumReplica { ReplicaId = v.Id, LogEndOffset = v.End })],
            };
        var node = _settings.Node!;
        return new()
        {
            Topics = [new() { Name = DescribeQuorumRequest.MetadataTopic, Partitions = [quorum] }],
            Nodes =
            [
                .. node.Voters.Select(voter => new QuorumNode
                {
                    NodeId = voter.Id,
                    Listeners = [new() { Name = node.ListenerNames[0], Host = voter.Host, Port = (short)voter.Port }],
                }),
            ],
        };
    }
}
