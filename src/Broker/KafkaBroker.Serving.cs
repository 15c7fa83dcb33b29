using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Logins;
using Reference.Broker.Monitoring;
using Reference.Broker.Quotas;
using Reference.Broker.Transactions;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;

namespace Reference.Broker;

/// <summary>Puts together the handlers of requests, and opens the ports.</summary>
public sealed partial class KafkaBroker
{
    private const int PeerResponseMs = 3000;

    /// <summary>Null until the broker has started.</summary>
    internal TopicCreation? Topics { get; private set; }

    /// <summary>Checks the rights for a request, and handles it. Null until the broker has started.</summary>
    internal IRequestHandler? Guarded { get; private set; }

    /// <summary>Opens the broker's ports, and returns the addresses to advertise.</summary>
    private ImmutableArray<Endpoint> Listen(ImmutableDictionary<string, LoginDesk> logins)
    {
        var dispatch = new RequestDispatch(StartHandlers());
        var log = logs.CreateLogger("port");
        var memory = new ClientMemory(settings.QueuedMaxBytes, "queued.max.bytes", clock, log);
        var guarded = Guarded = Guard(new MutationGate(dispatch, _quotas!, _cluster!), dispatch);
        // These quotas stand before the check of rights, so that refused requests count too.
        var handler = new TopicIdGate(Intercept(new QuotaGate(guarded, _quotas!, clock)), _cluster!)
        {
            Refused = _partitions!.Refusals,
        };
        _server =
            new(network, handler, settings.SocketRequestMaxBytes, settings.ConnectionsMaxIdleMs, memory, clock, log)
            {
                Tls = (_cluster!.Tls, _audit),
                Logins = logins,
                InterceptLogin = InterceptLogin,
                Features = () => _cluster.Features,
                Limits = NewConnectionLimits(),
            };
        var ports = BrokerPorts.Open(_server, settings.Listeners);
        _cluster!.Dialer.Network.Follow(ports);
        (Endpoints, var advertised) = ports;
        return advertised;
    }

    private RequestTable StartHandlers()
    {
        var (cluster, partitions, controller) = (_cluster!, _partitions!, _controller!);
        var topics = Topics = new TopicCreation(settings, cluster, controller, clock, _log);
        _producerIds = new(cluster);
        var groups = new GroupApis(settings, cluster, _groups!, topics);
        var acls = new AclRequests(_acls, _acls is null ? null : new(_acls, clock, _closing.Token))
        {
            WhyRefused = () => _authorization!.Mismatch,
        };
        // A program that hosts a broker and brings its own loggers also decides their levels.
        var loggers = logs is LogLevels levels ? new LoggerRequests(settings.BrokerId, levels) : null;
        var transactions = StartTransactions(topics);
        var hanging = new HangingTransactionSweep(cluster, partitions, _transactions!, _verificationLinks!);
        cluster.Background.Run(hanging.RunAsync(GroupClock ?? clock, _closing.Token));
        _quotas = new(settings.Quotas, clock, _audit);
        _quotas.Follow(cluster);
        var inner = new InnerHandlers(partitions.Operators, partitions.Contacts, transactions, _transactions!, acls,
            new CredentialRequests(cluster), new QuotaRequests(cluster, _quotas), loggers,
            new FeatureRequests(cluster, _features!, clock), new TransactionSearch(_transactions!, clock),
            hanging, _toControllers);
        return new(cluster, partitions, controller, topics, new ConfigDescription(settings, cluster),
            new ConfigAlteration(settings, cluster, changed: () => { }) { Stored = partitions.FollowSettings },
            _producerIds, groups, new ConsumerZnodes(cluster),
            new ControllerOrders(cluster, partitions, controller, _log, _missedDeletions), inner);
    }

    private TransactionApis StartTransactions(TopicCreation topics)
    {
        _markerLinks = new(_cluster!, clock, settings.OffsetsCommitTimeoutMs + (long)PeerResponseMs);
        _verificationLinks = new(_cluster!, clock, PeerResponseMs);
        var markers = new MarkerSender(_cluster!, _groups!, _markerLinks);
        _transactions = new(_groups!.Loop, markers, GroupClock ?? clock, observers.Transactions.Invoke)
        {
            WritesFlexible = () => _cluster!.Features.LevelOf(Feature.Transactions) >= 1,
            LastConnection = () => _server?.LastConnection ?? 0,
        };
        var lookup = _lookup = new CoordinatorLookup(_cluster!, topics);
        var apis = new TransactionApis(_cluster!, _transactions, _producerIds!, lookup, _verificationLinks, clock);
        _partitions!.Verifier = apis.VerifyAsync;
        return apis;
    }

    private ConnectionLimits NewConnectionLimits()
    {
        ConnectionLimits.CheckHosts(settings);
        var rates = new ConnectionRates(() => _cluster!.Settings, _quotas!, clock, _audit);
        return new(() => _cluster!.Settings, rates, _audit);
    }
}
