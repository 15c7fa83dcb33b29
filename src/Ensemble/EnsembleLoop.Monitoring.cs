using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.ClientProtocol;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Traces;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>This part of the event loop reports the server's metrics and state to operators.</summary>
/// <remarks>The metrics have the names that ZooKeeper's <c>PrometheusMetricsProvider</c> gives them.</remarks>
public sealed partial class EnsembleLoop : IMonitored
{
    private const string Median = "0.5";

    private readonly Durations _commits = new();
    private readonly ProposalSizes _proposalSizes = new();
    private readonly long _startedMs;
    private long _epochsEntered, _nextQuotaWarningMs;

    /// <inheritdoc/>
    public string? WhyNotReady => Volatile.Read(ref _published) switch
    {
        { Service.Role: Coordination.Role.Inactive } => "this server has no leader, or is still synchronizing",
        { Service.Role: Coordination.Role.ReadOnly } => "this server has no leader, and serves only reads",
        { Broadcast: { HasVote: false } s } when !IsObserver(s) => "this server has lost its data, and can't vote yet",
        _ => null,
    };

    /// <inheritdoc/>
    public string? WhyNotHealthy => Broadcast.Stall ?? Broadcast.Storage.LostTransactions;

    /// <summary>The id of the established leader, or null while this server knows none.</summary>
    internal int? LeaderId => Volatile.Read(ref _published) is
    { Service.Role: not (Service.Role.Inactive or Service.Role.ReadOnly), Broadcast.Leader: { } id } ? id.Value : null;

    /// <summary>Null unless this server is an established leader.</summary>
    internal QuorumProgress? Leadership => Volatile.Read(ref _published) is
    { Broadcast: { Leading: { } leading } s, Service.Leadership: not null }
        ? new(s.Durable.CurrentEpoch, s.Committed.Value,
        [
            .. Broadcast.Rules.MembersOf(s).Voters.Select(id => (id.Value, id.Value == _settings.MyId ? s.LastZxid.Value
                : leading.Learners.Where(one => one.Id == id).Select(one => one.Position.Value).FirstOrDefault(-1))),
        ])
        : null;

    /// <inheritdoc/>
    public Task PingAsync() => Broadcast.PingAsync();

    /// <inheritdoc/>
    public Task<IEnumerable<Metric>> MetricsAsync() => Task.FromResult(Metrics());

    /// <inheritdoc/>
    public Task<JsonObject> StateAsync()
    {
        var published = Volatile.Read(ref _published);
        var state = StateJson.Of(_settings.MyId, published.Broadcast, published.Service);
        state["broadcast"]!["isObserver"] = IsObserver(published.Broadcast);
        return Task.FromResult(state);
    }

    /// <inheritdoc/>
    public IEnumerable<Metric> Metrics()
    {
        var (status, published) = (Status, Volatile.Read(ref _published));
        var members = Broadcast.Rules.MembersOf(published.Broadcast);
        return
        [
            new("server_role", "1 for the role that this server has, and 0 for the other roles.",
                Enum.GetValues<ServerMode>().Select(mode =>
                    new Sample(mode == status.Mode ? 1 : 0, ("role", mode.ToString().ToLowerInvariant())))),
            new("current_epoch", "The epoch that this server has last entered.",
                published.Broadcast.Durable.CurrentEpoch),
            new("election_time_count", "How many times this server has begun to serve after an election.",
                Volatile.Read(ref _epochsEntered)),
            new("quorum_size", "The number of servers in the ensemble that vote.", members.Voters.Count),
            new("uptime", "How long this server has been running, in milliseconds.", _clock.NowMs - _startedMs),
            new("log_size_bytes", "The size of the current log file.", status.DiskBytes.Log),
            new("outstanding_proposals", "The number of this leader's transactions that aren't committed yet.",
                published.Service.Leadership?.Outstanding.Count ?? 0),
            .. _commits.Summarize(_clock.NowUs).ToMetrics("quorum_ack_latency", "commits of proposals", Median),
            .. Broadcast.Storage.Syncs.Summarize(_clock.NowUs).ToMetrics("fsynctime", "syncs of the log", Median),
            .. Broadcast.StallMetrics,
            .. status.Mode == ServerMode.Leader ? OfLeader(status, published.Broadcast, members) : [],
            .. OfService(status),
            .. OfQuotas(status.Service.Tree.Quotas),
            .. _clients.Metrics(),
            .. OfProcess(),
        ];
    }

    private Metric[] OfLeader(ServerStatus status, Zab.NodeState leader, Zab.MemberConfig members) =>
    [
        new("learners", "The number of servers that follow this leader.", status.Followers.All),
        new("synced_followers", "The number of followers that are up to date.", status.Followers.Synced),
        new("synced_observers", "The number of observers that are up to date.",
            CountServing(leader, members.Observers.Contains)),
        new("synced_non_voting_followers", "The number of servers that are up to date, but no members.",
            CountServing(leader, id => !members.Counts(id) && !members.Observers.Contains(id))),
        new("last_proposal_size", "The bytes of this leader's last proposal, or -1.", _proposalSizes.Last),
        new("min_proposal_size", "The bytes of this leader's smallest proposal, or -1.", _proposalSizes.Min),
        new("max_proposal_size", "The bytes of this leader's largest proposal, or -1.", _proposalSizes.Max),
    ];

    private static Metric[] OfService(ServerStatus status) =>
    [
        new("znode_count", "The number of znodes, with the root twice.", status.NodeCount),
        new("ephemerals_count", "The number of ephemeral znodes.", status.Service.Tree.EphemeralCount),
        new("approximate_data_size", "The size of all znodes in bytes.", status.Service.Tree.ApproximateSize),
        new("global_sessions", "The number of sessions in the ensemble.", status.Service.Sessions.Count),
        new("watch_count", "The number of watches at this server.", status.Watches.Sum(c => c.Value.Count)),
    ];

    /// <summary>As in ZooKeeper, quotas are summed by the first name in their path, and a hard limit hides a soft
    /// one.</summary>
    private static Metric[] OfQuotas(ImmutableSortedDictionary<string, Coordination.Quota> quotas)
    {
        if (quotas.IsEmpty) return [];
        var byNamespace = quotas.ToLookup(quota => quota.Key.Split('/')[1], quota => quota.Value);
        return
        [
            Sum("count_usage", "The number of znodes under quotas.", q => q.Used.Count),
            Sum("bytes_usage", "The bytes of data under quotas.", q => q.Used.Bytes),
            Sum("count_limit", "The znodes that quotas allow.", q => q.Hard.Count < 0 ? q.Soft.Count : q.Hard.Count),
            Sum("bytes_limit", "The bytes that quotas allow.", q => q.Hard.Bytes < 0 ? q.Soft.Bytes : q.Hard.Bytes),
        ];

        Metric Sum(string name, string help, Func<Coordination.Quota, long> value) => new(
            $"quota_{name}_per_namespace", help,
            byNamespace.Where(all => all.Any(q => value(q) >= 0))
                .Select(all => new Sample(all.Sum(q => (double)Math.Max(0, value(q))), ("key", all.Key))));
    }

    /// <summary>Logs that the server has become read-only, and at most once a minute that a quota is
    /// exceeded.</summary>
    private void LogNews(Coordination.ServerState before, Coordination.ServerState after)
    {
        if (after.Role == Coordination.Role.ReadOnly && before.Role != after.Role)
            _logger.LogWarning("this server has no leader, and serves reads of {State} meanwhile", after.Committed);

        var (old, quotas) = (before.Committed.Tree.Quotas, after.Committed.Tree.Quotas);
        if (ReferenceEquals(old, quotas) || after.Leadership is null || _clock.NowMs < _nextQuotaWarningMs) return;
        foreach (var (path, quota) in quotas)
        {
            if (quota == old.GetValueOrDefault(path) || !(quota.IsAbove(quota.Soft) || quota.IsAbove(quota.Hard)))
                continue;
            _nextQuotaWarningMs = _clock.NowMs + MinuteMs;
            _logger.LogWarning("{Path} exceeds its quota, with {Count} znodes and {Bytes} bytes: see zkCli's listquota",
                path, quota.Used.Count, quota.Used.Bytes);
        }
    }

    /// <summary>Returns the metrics of the server's process. As in ZooKeeper, each file descriptor metric has two
    /// names, such as <c>process_open_fds</c> and <c>open_file_descriptor_count</c>.</summary>
    private static IEnumerable<Metric> OfProcess()
    {
        foreach (var metric in ProcessMetrics.Read())
        {
            yield return metric;
            if (metric.Name == "process_open_fds") yield return metric with { Name = "open_file_descriptor_count" };
            if (metric.Name == "process_max_fds") yield return metric with { Name = "max_file_descriptor_count" };
        }
    }

    /// <summary>Creates the observers that record a trace and check invariants, if the settings ask for them.</summary>
    private List<IStepObserver<Service.ServerState, Service.Input, Service.Effect>> ObserversOf(
        Service.Settings settings, Service.ServiceState service)
    {
        List<IStepObserver<Service.ServerState, Service.Input, Service.Effect>> observers = [];
        if (_trace is not null)
            observers.Add(_trace.ObserverFor(TracedCores.Service, settings.Me.ToString(), settings, service));
        if (_settings.CheckInvariants)
            observers.Add(new InvariantCheck<Service.ServerState, Service.Input, Service.Effect>(
                "service", [], Service.Invariants.OfSteps));
        return observers;
    }
}
