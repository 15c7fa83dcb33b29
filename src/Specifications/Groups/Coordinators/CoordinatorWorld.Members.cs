using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of membership and of rebalances, with a bound in both directions for each timeout.</summary>
internal sealed partial class CoordinatorWorld
{
    /// <summary>Each member's latest accepted JoinGroup request, and when it was last heard or answered.</summary>
    private ImmutableDictionary<string, (JoinRequested Join, long HeardMs)> _clients = [];

    /// <summary>Until when each id that a newcomer has been given is valid.</summary>
    private ImmutableDictionary<(string Group, string Id), long> _promised = [];

    private ImmutableDictionary<string, Wait> _waits = [];

    /// <param name="LimitMs">The latest end of an initial delay, or null if the group waits for something else.</param>
    private sealed record Wait(long DueMs, long? LimitMs = null, bool HasNewcomer = false);

    private JoinRequested JoinOf(string member) => _clients[member].Join;

    private long SessionEnd(string member) => _clients[member].HeardMs + JoinOf(member).SessionTimeoutMs;

    private bool Supports(string member, string? protocol) => JoinOf(member).Protocols.Any(p => p.Name == protocol);

    private Opaque SubscriptionOf(string member, string? protocol) =>
        JoinOf(member).Protocols.FirstOrDefault(p => p.Name == protocol).Metadata;

    private int Patience(Group group) =>
        group.Members.Keys.Select(id => JoinOf(id).RebalanceTimeoutMs).DefaultIfEmpty().Max();

    private bool HasTimer(string group, string member, long atMs) => _timers.TryGetValue((group, member), out var due)
        && due <= atMs;

    private static IEnumerable<string> Seats(Group group) =>
        group.Members.Values.Select(m => m.Instance ?? m.Id).Order(StringComparer.Ordinal);

    private void NoteSignOfLife(GroupInput input)
    {
        if (input is JoinRequested join)
            (_clients, _promised) = (_clients.SetItem(MemberOf(join)!, (join, _nowMs)),
                _promised.Remove((join.Group, join.Member)));
        var member = (input as HeartbeatReceived)?.Member ?? (input as SyncRequested)?.Member
            ?? (input is CommitRequested { Generation: >= 0, Offsets.IsEmpty: false } commit ? commit.Member : "");
        if (_clients.TryGetValue(member, out var client)) _clients =
            _clients.SetItem(member, client with { HeardMs = _nowMs });
    }

    private bool Describes(JoinAnswer answer, Group group) =>
        group.Phase is GroupPhase.CompletingRebalance or GroupPhase.Stable
        && (answer.Generation, answer.Leader, answer.Protocol) == (group.Generation, group.Leader, group.Protocol)
        && answer.SkipsAssignment == (answer.Member == group.Leader && group.Phase == GroupPhase.Stable)
        && answer.Members.SequenceEqual(group.Members.Values.Where(_ => answer.Member == group.Leader)
            .Select(m => new JoinedMember(m.Id, m.Instance, SubscriptionOf(m.Id, group.Protocol))));

    private void CheckGroup(Step step, string name)
    {
        var (old, group) = (step.Before.Shown(name), Shown(name));
        if (Broken is not null || _phase != CoordinatorPhase.Active) return;
        Require("GROUP-DESCRIBE-1", "a group shows each member as it has last joined", group.Members.Values.All(m =>
            _clients.TryGetValue(m.Id, out var c) && (m.ClientId, m.ClientHost, m.SessionTimeoutMs,
                m.RebalanceTimeoutMs, group.ProtocolType)
                == (c.Join.ClientId, c.Join.ClientHost, c.Join.SessionTimeoutMs, c.Join.RebalanceTimeoutMs,
                    c.Join.ProtocolType)
            && m.Protocols.SequenceEqual(c.Join.Protocols) && (c.Join.Instance ?? m.Instance) == m.Instance));
        if (Broken is not null) return;
        if (step.Before._phase == CoordinatorPhase.Active)
        {
            var isDue = step.Input is RebalanceDue due && due.Group == name
                && _waits.GetValueOrDefault(name)?.DueMs <= _nowMs;
            CheckDepartures(step, old, group, isDue);
            CheckRebalance(step, old, group, isDue);
            CheckDeadline(step, old, group, isDue);
        }
        Require("GROUP-BEAT-2", "a timer runs for the end of each session",
            group.Members.Keys.All(id => Waits(id) || HasTimer(name, id, SessionEnd(id)))
            && PromisedIn(group).All(id => HasTimer(name, id, _promised[(name, id)])));
        CheckOffsets(step, old, group);
    }

    private void CheckDepartures(Step step, Group old, Group group, bool isDue)
    {
        var (before, left) = (step.Before, new List<string>());
        if (step.Input is LeaveRequested leave && leave.Group == old.Name
            && step.Effects[^1] is Answer { Body: LeaveAnswer { Error: GroupError.None } answer })
            foreach (var ((id, instance), error) in leave.Members.Zip(answer.Members))
            {
                var rest = old with { Members = old.Members.RemoveRange(left) };
                var member = id == "" ? rest.Members.Values.FirstOrDefault(m =>
                    instance is not null && m.Instance == instance)?.Id ?? "" : id;
                RequireReason("GROUP-LEAVE-2", error, instance is null && _promised.ContainsKey((old.Name, id)) ? []
                    : FaultsOf(rest, member, instance));
                if (error == GroupError.None) (left, _promised) =
                    ([.. left, member], _promised.Remove((old.Name, member)));
            }
        if (step.Input is SessionDue timer && timer.Group == old.Name)
        {
            if (_promised.GetValueOrDefault((old.Name, timer.Member)) <= _nowMs) _promised =
                _promised.Remove((old.Name, timer.Member));
            if (old.Members.ContainsKey(timer.Member) && !before.Waits(timer.Member)
                && before.SessionEnd(timer.Member) <= _nowMs) left.Add(timer.Member);
            Reach(SessionEnded, left.Count > 0 && before.SessionEnd(timer.Member) == _nowMs);
        }
        if (isDue && (old.Phase == GroupPhase.PreparingRebalance || !before.IsWriting(old.Name)))
            left.AddRange(old.Members.Values.Where(m => !before.Waits(m.Id)
                && (m.Instance is null || old.Phase == GroupPhase.CompletingRebalance)).Select(m => m.Id));
        Reach(SyncMissed, isDue && old.Phase == GroupPhase.CompletingRebalance && left.Count > 0);
        Require("GROUP-LEAVE-1",
            "a member goes exactly when it leaves, is replaced, or has been silent for its timeout",
            old.Members.Values.All(m => left.Contains(m.Id) != Seats(group).Contains(m.Instance ?? m.Id)));
        Require("GROUP-JOIN-4", "only its own JoinGroup makes a client a member",
            group.Members.Keys.Except(old.Members.Keys)
            .All(id => JoinOf(id).Token == (TokenOf(step.Input) ?? step.Stored?.Token)));
    }

    private void CheckRebalance(Step step, Group old, Group group, bool isDue)
    {
        var (before, isNext) = (step.Before, group.Generation != old.Generation && Exists(old.Name));
        if (old.Phase is GroupPhase.Stable or GroupPhase.CompletingRebalance)
        {
            var joined = group.Members.Values.FirstOrDefault(m => !old.Members.ContainsKey(m.Id)
                || JoinOf(m.Id) != before.JoinOf(m.Id));
            var former =
                old.Members.Values.FirstOrDefault(m => (m.Instance ?? m.Id) == (joined?.Instance ?? joined?.Id));
            var differs = former is not null && !former.Protocols.SequenceEqual(joined!.Protocols);
            var must = !Seats(old).SequenceEqual(Seats(group)) || (former is not null && (former.Id == joined!.Id
                ? differs || (former.Id == old.Leader && old.Phase == GroupPhase.Stable)
                : old.Phase != GroupPhase.Stable || !Supports(joined.Id, old.Protocol)
                || (old.ProtocolType == "consumer"
                    && (TopicsIn(SubscriptionOf(former.Id, old.Protocol)),
                        TopicsIn(SubscriptionOf(joined.Id, old.Protocol))) is ({ } was, { } now) && was != now)));
            var may = must || (former is not null && !IsElected(group, old.Protocol, byFar: true))
                || (step is { Input: AppendFailed, Stored: { } failed } && old.Phase != GroupPhase.Stable
                    && GenerationIn(failed) == old.Generation);
            var rebalances = isNext || group.Phase == GroupPhase.PreparingRebalance;
            Require("GROUP-REBALANCE-1",
                "a group rebalances when its members or their wishes change, and not without a reason",
                rebalances ? may : !must);
            Reach(Restarted, !rebalances && former?.Id != joined?.Id);
        }
        var isComplete = _waits.GetValueOrDefault(old.Name)?.LimitMs is null && !PromisedIn(group).Any();
        var answered = step.Effects.OfType<Answer>().Select(a => a.Body).OfType<JoinAnswer>().Where(a =>
            a.Error == GroupError.None).Select(a => a.Member).ToList();
        if (isNext && group.Phase == GroupPhase.CompletingRebalance)
        {
            Require("GROUP-REBALANCE-2",
                "a generation begins without a member, or during the initial delay, only after the timeout",
                isDue || (isComplete && group.Members.Keys.All(answered.Contains)
                    && (old.Phase != GroupPhase.Empty || _settings.InitialDelayMs == 0)));
            Require("GROUP-REBALANCE-4",
                "a generation has the next number, the favourite protocol, and its old leader if that has joined",
                (group.Generation == old.Generation + 1 || step.Input is LeaveRequested)
                    && answered.Contains(group.Leader!)
                && (group.Leader == old.Leader || !answered.Contains(old.Leader!))
                && IsElected(group, group.Protocol, byFar: false));
        }
    }

    /// <summary>Whether all members support a protocol, and no other such protocol is the favourite of more.</summary>
    private bool IsElected(Group group, string? protocol, bool byFar)
    {
        var votes = group.Members.Keys.Select(id => JoinOf(id).Protocols.Select(p => p.Name)
            .FirstOrDefault(name => group.Members.Keys.All(other => Supports(other, name)))).ToList();
        return votes.TrueForAll(vote => vote == protocol
            || votes.Count(v => v == vote) + (byFar ? 1 : 0) <= votes.Count(v => v == protocol));
    }

    private void CheckDeadline(Step step, Group old, Group group, bool isDue)
    {
        var (name, wait, patience) = (group.Name, _waits.GetValueOrDefault(group.Name), Patience(group));
        var isSame = (old.Phase, old.Generation) == (group.Phase, group.Generation);
        var extendsDelay = isDue && wait is { HasNewcomer: true } && _nowMs < wait.LimitMs;
        var awaitsStatics = isDue && !extendsDelay && old.Phase == GroupPhase.PreparingRebalance
            && old.Members.Values.Any(m => m.Instance is not null) && !old.Members.Keys.Any(step.Before.Waits);
        Require("GROUP-INV-10",
            "a rebalance ends at its timeout, unless it waits for more newcomers, for static members or for the log",
            !isDue || isSame == (extendsDelay || awaitsStatics
                || (old.Phase == GroupPhase.CompletingRebalance && step.Before.IsWriting(name))));
        Reach(DelayExtended, extendsDelay);
        Reach(StaticAwaited, awaitsStatics);
        if (group.Phase is GroupPhase.Empty or GroupPhase.Stable) wait = null;
        else if (old.Phase == GroupPhase.Empty && _settings.InitialDelayMs > 0) wait =
            new(_nowMs + Math.Min(patience, _settings.InitialDelayMs), _nowMs + patience);
        else if (extendsDelay) wait = new(Math.Min(wait!.LimitMs!.Value, _nowMs + _settings.InitialDelayMs),
            wait.LimitMs);
        // When several members leave at once, the timeout of any of them may still count.
        else if (!isSame || isDue) wait = new(Math.Clamp(_timers.GetValueOrDefault((name, "")), _nowMs + patience,
            _nowMs + Math.Max(patience, step.Input is LeaveRequested ? Patience(old) : 0)));
        else if (Seats(group).Except(Seats(old)).Any()) wait = wait! with { HasNewcomer = true };
        _waits = wait is null ? _waits.Remove(name) : _waits.SetItem(name, wait);
        Require("GROUP-INV-10", "a timer runs for the end of each rebalance",
            wait is null || _timers.GetValueOrDefault((name, ""), -1) == wait.DueMs);
        Require("GROUP-REBALANCE-2", "a generation begins as soon as everybody has joined",
            group.Phase != GroupPhase.PreparingRebalance
            || wait!.LimitMs is not null || PromisedIn(group).Any() || !group.Members.Keys.All(Waits));
    }
}
