using Microsoft.Extensions.Logging;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop drives <see cref="Reconfigurer"/>, and passes its effects on to the peer port,
/// the client port and the config files.</summary>
internal sealed partial class BroadcastLoop
{
    private readonly Reconfigurer _reconfigurer;
    private readonly Core<ReconfigState, ReconfigInput, ReconfigEffect> _reconfig;
    private (MemberConfig?, bool, object, Phase, bool, bool, bool, bool, object, object, object, int) _reported;
    private ImmutableSortedDictionary<NodeId, MemberConfig> _files =
        ImmutableSortedDictionary<NodeId, MemberConfig>.Empty;

    public Peer Rules { get; }

    /// <summary>Whether this host can follow a change of members. If not, its links tell the peers so.</summary>
    public bool AllowsChanges { get; }

    /// <summary>Opens and closes the links to peers. It is set before the loop runs.</summary>
    public Action<KeepLinks, Durable> KeepLinks { get; set; } = null!;

    /// <summary>Carries out what follows from a committed configuration, such as moving the client port.</summary>
    public Action<ReconfigEffect>? ApplyMembers { get; set; }

    /// <summary>Where the server listens for peers when it starts, or null if none needs that.</summary>
    public (string Host, int Port)? PeerAddress { get; }

    /// <exception cref="UserError">The data folder is a copy of a server's that runs at other addresses.</exception>
    public static void CheckFolder(EnsembleSettings settings, Durable disk, ILogger log)
    {
        var rules = RulesFor(settings, disk);
        var effects = rules.Take(rules.Initial, new FolderRead(disk)).Effects;
        if (effects is [RefuseStart refusal]) throw new UserError($"{settings.DataDir} {refusal.Why}");
        if (effects is [WarnOperator e]) log.LogWarning("{Warning}", e.Warning);
    }

    /// <summary>Returns a <see cref="ProposeChange"/> or a <see cref="RefuseChange"/>.</summary>
    public ReconfigEffect Decide(ReconfigRequested request) => _reconfig.Take(request).Effects.Single();

    private static bool CanChangeMembers(EnsembleSettings settings, Durable disk) =>
        settings.AllowsChanges || disk.Founders is not null
        || (settings.FollowsFiles && (!settings.IsListed || settings.Servers.Count + settings.Observers.Count > 1));

    internal static Reconfigurer RulesFor(EnsembleSettings settings, Durable disk)
    {
        var zab = new PeerSettings(new(settings.MyId), [.. settings.Servers.Keys.Select(id => new NodeId(id))])
        {
            RetainedTransactions = settings.RetainedTransactions,
            MaxUnansweredVotes = settings.Alarms.MaxUnansweredVotes,
            Observers = [.. settings.Observers.Keys.Select(id => new NodeId(id))],
        };
        var lines = settings.PeerLines;
        // Until the log has a configuration, only the earlier lines say where an unlisted founder is.
        var founders = settings.EarlierLines
            .Where(line => disk.History.Members is null && disk.Founders?.Contains(line.Node) == true);
        var canChange = CanChangeMembers(settings, disk);
        if (canChange)
            zab = zab with
            {
                Version = settings.Version,
                Addresses = lines.Concat(founders).DistinctBy(line => line.Id)
                    .ToImmutableSortedDictionary(line => line.Node, line => line.Value),
            };
        return new(new(zab), new(lines, ServerLines.Stored)
        {
            EarlierLines = settings.EarlierLines,
            WasEdited = settings.WasEdited,
            AdmitsUnlisted = settings.ReconfigEnabled,
            StandaloneEnabled = settings.StandaloneEnabled,
            HasPlainPort = settings.Security.HasPlainPort,
            SecurePort = settings.Security.SecureAddress?.Port,
            WhyFixed = canChange ? null : settings.WhyFixed ?? "this server's members are fixed",
        });
    }

    /// <summary>A server that has a line begins at that address, and moves when the log says so.</summary>
    private (string Host, int Port)? FirstAddress(Reconfigurer rules)
    {
        if (!AllowsChanges) return PeerPort.FixedAddressOf(_settings);
        var effects = rules.Take(rules.Initial, new ZabChanged(State, false, false)).Effects;
        if (effects.OfType<KeepLinks>().Single().Own is not { } logged) return null;
        var own = _settings.PeerLines.FirstOrDefault(line => line.Node == logged.Node) ?? logged;
        return (own.Host, own.Port);
    }

    /// <summary>Tells a new peer which members the config file lists, and forgets what was known of that peer's last
    /// process.</summary>
    private void ExchangeFiles(PeerLink link)
    {
        (_files, _foreign) = (_files.Remove(link.Peer), _foreign.Remove(link.Peer));
        if (link.ReadsFiles && _settings.FollowsFiles) link.Send(Rules.Configured);
    }

    /// <summary>Reports ZAB's state after a batch, unless the batch has only replicated ordinary writes.</summary>
    private void ReportZab()
    {
        var (s, members, hasFounders) = (State, State.Durable.History.Members, Storage.HasFounders);
        var ready = 0;
        foreach (var learner in s.Leading?.Learners ?? [])
            if (learner is { HasVote: true, Stage: LearnerStage.Serving }) ready++;
        var news = (members, members?.At <= s.Committed, s.Ballots, s.Phase, s.Durable.HasPast, s.Durable.HasVote,
            _isActive, hasFounders, s.Connected, _files, _foreign, ready);
        if (news == _reported) return;
        _reported = news;
        var report = new ZabChanged(s, _isActive, hasFounders)
        {
            Files = _settings.FollowsFiles ? _files.SetItem(Rules.Settings.Self, Rules.Configured) : _files.Clear(),
            Foreign = _foreign,
            HasUserData = _origin.HasUserData,
        };
        foreach (var effect in _reconfig.Take(report).Effects) Run(effect, s.Durable);
    }

    private void Run(ReconfigEffect effect, Durable disk)
    {
        switch (effect)
        {
            case KeepLinks links:
                KeepLinks(links, disk);
                break;
            case ProposeChange change:
                _logger.LogInformation("the config files of a quorum ask for the voters {Voters}", change.Wanted);
                Take(new Proposed(new(_service.TransactionFor(change)) { Members = change.Wanted }));
                break;
            case RefuseStart refusal:
                // A controller's data lies inside its node's folder, whose partitions are of that ensemble too.
                var folder = _settings.IsBehindController ? Path.GetDirectoryName(_settings.DataDir) : null;
                throw new UserError($"{folder ?? _settings.DataDir} {refusal.Why}");
            default:
                ApplyMembers?.Invoke(effect);
                break;
        }
    }
}
